/** Runs Synod from source with a planted bug: the demo's first message is withheld from one bot, and delivered twice to another. */
require('../faults/simulator/loader');
const { EventQueue } = require('../../src/client/library/event-queue');

const { add } = EventQueue.prototype;
const deliveries = [0, 2];
EventQueue.prototype.add = function (event) {
  const times = event.text?.startsWith('Welcome') ? (deliveries.shift() ?? 1) : 1;
  for (let time = 0; time < times; time += 1) add.call(this, event);
};
require('../../src/main');
