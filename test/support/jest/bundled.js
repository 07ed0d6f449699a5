/** For scripts that are loaded before a command (`node --require`), to change a class of the built program. */
const { readdirSync, readFileSync } = require('node:fs');
const path = require('node:path');

/** Finds and loads the bundle file that contains this class, because the names of these files change between builds. */
exports.fileWith = (className) => {
  const folder = path.join(__dirname, '../../../dist/program');
  const files = readdirSync(folder).map((name) => path.join(folder, name));
  const declared = new RegExp(`\\b${className} = class\\b`);
  return require(files.find((file) => file.endsWith('.js') && declared.test(readFileSync(file, 'utf8'))));
};
