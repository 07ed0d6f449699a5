/** Tests that everything which a release has stored or sent keeps its number and its layout (see test/e2e/releases/layouts.ts). */

import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { formatOf } from '../../../../src/chat/values/cluster';
import { ROOT } from '../../../../src/lib/version';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { FORMAT } from '../../../../src/store/journal/folder';
import { storedLayouts } from '../../../e2e/releases/layouts';

const RELEASES = path.join(ROOT, 'test/e2e/releases/recorded');
const present = new Set(storedLayouts());

/** The messages and queries that no supported program sends. No data folder has them. Their numbers stay unused. */
const RETIRED_TYPES = [
  'ClientRequest 13: pushes',
  'ClientRequest 21: mails',
  'ServerMessage 20: pushes',
  'ServerMessage 29: mails',
  'PeerMessage 31: HealthRequest',
  'PeerMessage 32: HealthReply',
  'QueryCall 1312: enabled-version',
  'QueryResult 1312: enabled-version',
];
/** The values that only these messages, or the answers to queries, have had. */
const RETIRED_VALUES = [
  ...['call', 'unread', 'test', 'confirmation', 'invitation'].map((kind, number) => `kind ${number}: ${kind}`),
  'status 3: stays',
  'refusal schedules-need-upgrade',
];

function isRetired(line: string): boolean {
  const describes = (retired: string) => line.startsWith(`${retired.replace(/^\w+/, 'type')}(`);
  return [...RETIRED_TYPES, ...RETIRED_VALUES].includes(line) || RETIRED_TYPES.some(describes);
}

/** The names of fields are not stored, so a field can be renamed. The test knows each such change, so that it notices a swap. */
function withPresentNames(line: string): string {
  if (!line.startsWith('table 19 subscribers:')) return line;
  return line.replace(' subscriptions [', ' methods [').replace(' endpoint text', ' address text');
}

// Of 0.3.0 only the export is read, which has no numbers.
test.each(readdirSync(RELEASES).filter((version) => version !== '0.3.0'))(
  'the commands, events, tables, refusals, queries and messages of %s keep their numbers, names and fields',
  (version) => {
    const released = readFileSync(path.join(RELEASES, version, 'layouts.txt'), 'utf8')
      .trimEnd()
      .split('\n');
    expect(released.map(withPresentNames).filter((line) => !present.has(line) && !isRetired(line))).toEqual([]);
  },
);

test.each(RETIRED_TYPES)('nothing has taken the number of the retired %s', (retired) => {
  const number = retired.slice(0, retired.indexOf(':') + 1);
  expect([...present].filter((line) => line.startsWith(number))).toEqual([]);
});

test('the data format has been raised together with the protocol version', () => {
  expect(FORMAT).toBe(formatOf(PROTOCOL_VERSION));
});
