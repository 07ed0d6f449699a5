/** Collects the licences of the libraries in a bundle, which must be shipped with it. */
'use strict';
const { readdirSync, readFileSync } = require('node:fs');
const path = require('node:path');

const filesIn = (folder) => readdirSync(folder).map((name) => path.join(folder, name));

module.exports = { licencesOf };

/** Returns the licence texts of the npm packages to which these source files belong. */
function licencesOf(files) {
  const folders = new Set(files.flatMap((file) => /.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
  const licences = [...folders].flatMap((folder) => filesIn(folder).filter((file) => /\/licen[cs]e[^/]*$/i.test(file)));
  return licences.map((file) => `${file.replace(/.*node_modules\//, '')}\n\n${readFileSync(file, 'utf8')}`).join('\n');
}
