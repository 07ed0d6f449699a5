/**
 * For scripts that are loaded before a command (`node --require`), to change a class of the built program. The bundle exports no
 * classes, so this makes the command run the separate modules that the build also writes.
 */
const { registerHooks } = require('node:module');

registerHooks({
  resolve: (specifier, context, resolve) =>
    resolve(specifier === '../dist/program/main' ? '../dist/main' : specifier, context),
});

/** Loads a module of the program. @param name its path below `src`, without the extension */
exports.moduleAt = (name) => require(`../../../dist/${name}`);
