/**
 * Starts the slow test files first, because a slow file that starts late would run alone at the end. Jest does that too, but until it has
 * timed the files, it assumes that the largest are the slowest.
 */
'use strict';
const { default: Sequencer } = require('@jest/test-sequencer');

/** Each group starts before the next one, and before all other files. */
const FIRST = [
  /e2e\/(web|web-screens|library|slow-client)\.test\.ts$/,
  /(e2e\/(sign-in|dialogs|links|disks|upgrade|respawn|porcupine|members|history|push)|simulator\.long)\.test\.ts$/,
  // These often wait. The remaining files only compute, and so keep all cores busy until the end.
  /e2e\//,
];

module.exports = class extends Sequencer {
  sort(tests) {
    const rank = ({ path }) => [...FIRST, /./].findIndex((group) => group.test(path));
    return super.sort(tests).sort((one, other) => rank(one) - rank(other));
  }
};
