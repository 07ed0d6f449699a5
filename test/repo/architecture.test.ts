/** Enforces docs/explanation/architecture.md: allowed imports, and where clocks, randomness and Node may be used. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { cyclesAmong, folderCyclesAmong, LAYERS, packagesBehind, type SourceFile, violationsOf } from './architecture';

const SRC = path.join(__dirname, '../../src');

const SOURCES = readSources(SRC);

function readSources(folder: string): readonly SourceFile[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) =>
    name.split(path.sep).join('/'),
  );
  return names
    .filter((name) => /\.tsx?$/.test(name) && !name.endsWith('.d.ts'))
    .map((name) => ({ path: name, text: readFileSync(path.join(folder, name), 'utf8') }));
}

test('src obeys the import rules', () => {
  expect(SOURCES.length).toBeGreaterThan(50);
  expect(SOURCES.flatMap(violationsOf)).toEqual([]);
});

test('src has only the folders of the architecture', () => {
  expect(readdirSync(SRC).sort()).toEqual([...LAYERS, 'bin.js'].sort());
});

test('only the tests in test/repo/bench import from bench/', () => {
  const importers = readSources(path.join(__dirname, '..')).filter(({ text }) => /'(\.\.\/)+bench[/']/.test(text));
  expect(importers.length).toBeGreaterThan(0);
  expect(importers.map((file) => file.path).filter((name) => !name.startsWith('repo/bench/'))).toEqual([]);
});

test('the chat has no import cycle, not even one of types', () => {
  const files = SOURCES.filter((file) => file.path.startsWith('chat/'));
  expect(cyclesAmong(files)).toEqual([]);
  const back = { path: 'chat/values/ids.ts', text: `import type { FEATURES } from '../api/features';` };
  expect(cyclesAmong([...files, back]).join('\n')).toContain('chat/values/ids.ts → chat/api/features.ts');
});

test('the client has no import cycle, not even one of types', () => {
  expect(cyclesAmong(SOURCES.filter((file) => /^(client|ui|terminal)\//.test(file.path)))).toEqual([]);
});

test('no folders of src form an import cycle, except the IRC connection and its commands', () => {
  expect(folderCyclesAmong(SOURCES)).toEqual(['gateway/irc/* → gateway/irc/commands → gateway/irc/*']);
});

test.each([
  ['chat/values/new.ts', '../state/state', 'chat/values → chat/state'],
  ['chat/features/rooms/new.ts', '../accounts/bots', 'chat/features/rooms'],
  ['terminal/view/new.ts', '../window', 'terminal/view → terminal/*'],
  ['web/core/new.ts', '../view/menu', 'web/view'],
])('a file %s that imports a type from %s creates an import cycle between folders', (name, from, expected) => {
  const added = { path: name, text: `import type { Some } from '${from}';` };
  expect(folderCyclesAmong([...SOURCES, added]).join('\n')).toContain(expected);
});

test('the balancer never imports the code that decodes payloads', () => {
  expect(packagesBehind('balancer/core.ts', SOURCES)).not.toContain('msgpackr');
  expect(packagesBehind('balancer/process.ts', SOURCES)).not.toContain('msgpackr');
  expect(packagesBehind('protocol/wire/peer.ts', SOURCES)).toContain('msgpackr');
});

describe('the import rules reject', () => {
  test.each([
    ['paxos/replica.ts', `import { ChatState } from '../chat/state';`, 'paxos may not import chat'],
    ['chat/apply.ts', `import type { Ballot } from '../paxos/ballot';`, 'chat may not import paxos'],
    ['paxos/replica.ts', `import { scan } from '../protocol/wire/scan';`, 'paxos may not import protocol/wire'],
    ['lib/rate.ts', `import { runServer } from '../server/process';`, 'lib may not import server'],
    [
      'config/load.ts',
      `import { runServer } from '../server/process';`,
      'config may not import server, which is above it',
    ],
    ['server/core.ts', `import { type Router, bind } from '../protocol/transport/zeromq';`, 'may import only types of'],
    ['config/load.ts', `export * from '../server/limits';`, 'config may not import server, which is above it'],
    [
      'config/load.ts',
      `import { type ServerLimits, runServer } from '../server/process';`,
      'config may not import server',
    ],
    ['config/load.ts', `import '../server/process';`, 'config may not import server, which is above it'],
    [
      'protocol/wire/peer.ts',
      `import { Replica } from '../../paxos/replica';`,
      'wire may import only ballot, messages of paxos',
    ],
    [
      'protocol/wire/frames.ts',
      `import type { Router } from '../transport/transport';`,
      'wire may not import protocol/transport',
    ],
    [
      'store/journal/disk.ts',
      `import { Replica } from '../../paxos/replica';`,
      'store/journal may import only ballot, messages of paxos',
    ],
    ['web/core/chat.ts', `import type { Key } from '../../terminal/state/keys';`, 'web may not import terminal'],
    ['ui/room.ts', `import type { Editor } from '../terminal/state/editor';`, 'ui may not import terminal'],
    [
      'balancer/core.ts',
      `import { createPeerCodec } from '../protocol/wire/peer';`,
      'only frames, frame-rate, bundles of protocol/wire',
    ],
    [
      'balancer/core.ts',
      `import type { PeerEnvelope } from '../protocol/wire/peer';`,
      'balancer may import only frames, frame-rate, bundles of protocol/wire',
    ],
    [
      'client/session/session.ts',
      `import { apply } from '../../chat/apply';`,
      'client may import only values/, api/, ',
    ],
    [
      'client/session/session.ts',
      `import type { ServerCore } from '../../server/core';`,
      'client may not import server',
    ],
    ['server/core.ts', `import { Session } from '../client/session';`, 'server may not import client'],
    [
      'server/core.ts',
      `import { Journal } from '../store/journal/journal';`,
      'server may import only storage, file-tasks of store/journal',
    ],
    ['server/core.ts', `const late = import('../cli/server');`, 'server may not import cli'],
    ['server/core.ts', `type Late = import('../cli/server').Server;`, 'server may not import cli'],
    ['client/session/session.ts', `import run = require('../../server/process');`, 'client may not import server'],
    [
      'gateway/http/server.ts',
      `import { LINE_BYTES } from '../irc/message';`,
      'gateway/http may not import gateway/irc',
    ],
    [
      'gateway/net/connections.ts',
      `import type { Connection } from '../irc/connection';`,
      'gateway/net may not import gateway/irc',
    ],
    ['nowhere/file.ts', `import { invariant } from '../lib/assert';`, 'nowhere may not import lib'],
    ['server/process.ts', `import { Dealer } from 'zeromq';`, 'zeromq lives in protocol/transport/'],
    ['server/process.ts', `const zmq = require('zeromq');`, 'zeromq lives in protocol/transport/'],
    ['store/journal/records.ts', `import { Packr } from 'msgpackr';`, 'msgpackr lives in protocol/wire/'],
    ['ui/room.ts', `import blessed from 'neo-blessed';`, 'neo-blessed lives in terminal/'],
    ['protocol/wire/peer.ts', `import { z } from 'zod';`, 'zod lives in config/'],
    ['lib/log.ts', `import _ from 'lodash';`, 'lodash is no package'],
  ])('a file %s that contains the code %s', (name, text, expected) => {
    expect(violationsOf({ path: name, text }).join('\n')).toContain(expected);
  });
});

describe('the import rules allow', () => {
  test.each([
    ['protocol/wire/peer.ts', `import type { Ballot } from '../../paxos/ballot'; import { scan } from './scan';`],
    ['protocol/wire/peer.ts', `import { type Ballot, type Round } from '../../paxos/ballot';`],
    [
      'client/session/session.ts',
      `import type { EventKind } from '../../chat/events'; import { fold } from '../../chat/values/names';`,
    ],
    ['terminal/painter.ts', `import blessed from 'neo-blessed';`],
    ['balancer/core.ts', `import { PROTOCOL_VERSION } from '../protocol/wire/frames';`],
    ['server/core.ts', `import type { ServerLimits } from '../config/server-limits';`],
    ['main.ts', `import { Command } from 'commander'; import { run } from './cli/server';`],
  ])('a file %s that contains the code %s', (name, text) => {
    expect(violationsOf({ path: name, text })).toEqual([]);
  });
});

/** Each case is a file, a line in it, and the lint rule that the line breaks, or '' for none. */
const LINTED: readonly (readonly [string, string, string])[] = [
  ['paxos/replica.ts', `import { randomBytes } from 'node:crypto';`, 'noRestrictedImports'],
  ['server/core.ts', `import type { Socket } from 'node:net';`, 'noRestrictedImports'],
  ['client/session/session.ts', `import { createHash } from 'node:crypto';`, 'noRestrictedImports'],
  ['chat/apply.ts', `const time = new Date().getTime();`, 'noRestrictedGlobals'],
  ['chat/apply.ts', `const hours = new Date(time).getHours();`, 'noRestrictedGlobals'],
  ['ui/room.ts', `const today = new Date();`, 'noRestrictedGlobals'],
  ['paxos/replica.ts', `const time = Date.now();`, 'noRestrictedGlobals'],
  ['paxos/election.ts', `const wait = 10 * Math.random();`, 'noJsRestrictedProperties'],
  ['balancer/core.ts', `setTimeout(() => this.tick(), 10);`, 'noRestrictedGlobals'],
  ['balancer/core.ts', `const late = setInterval;`, 'noRestrictedGlobals'],
  ['server/core.ts', `const id = process.pid;`, 'noRestrictedGlobals'],
  ['server/core.ts', `const { pid } = process;`, 'noRestrictedGlobals'],
  ['terminal/screen.ts', `const t = performance.now();`, 'noRestrictedGlobals'],
  ['lib/rate.ts', `const t = globalThis.performance.now();`, 'noRestrictedGlobals'],
  ['lib/prng.ts', `const seed = crypto.getRandomValues(bytes);`, 'noRestrictedGlobals'],
  ['chat/values/digest.ts', `const bytes = Buffer.from(text);`, 'noRestrictedGlobals'],
  ['server/process.ts', `if (bad) process.exit(1);`, 'noJsRestrictedProperties'],
  ['protocol/transport/outbox.ts', `const now = Date.now();`, 'noJsRestrictedProperties'],
  ['server/core.ts', `import { readFile } from 'node:fs/promises';`, 'noRestrictedImports'],
  ['ui/room.ts', `const hours = new Date(time).getHours();`, 'noRestrictedGlobals'],
  ['paxos/log.ts', `let bytes: Buffer;`, 'noRestrictedGlobals'],
  ['main.ts', `const now = Date.now();`, 'noJsRestrictedProperties'],
  ['lib/circle.ts', `import './circle-back';`, 'noImportCycles'],
  ['lib/circle-back.ts', `import './circle';`, 'noImportCycles'],
  ['balancer/process.ts', `import { randomBytes } from 'node:crypto'; setInterval(tick, 10);`, ''],
  ['paxos/replica.ts', `/* Date, process.exit, Math.random() */ const text = 'setTimeout(Date.now())'; // Buffer`, ''],
  ['paxos/replica.ts', `interface Message { readonly process: number; Date: string } const x = message.process;`, ''],
  ['terminal/painter.ts', `const now = performance.now();`, ''],
  ['main.ts', `process.exit(0);`, ''],
];

test('the linter reports violations of its rules, and accepts valid code', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-lint-'));
  copyFileSync(path.join(SRC, '../biome.jsonc'), path.join(folder, 'biome.jsonc'));
  const places = LINTED.map(([name, text]) => {
    const file = path.join(folder, 'src', name);
    mkdirSync(path.dirname(file), { recursive: true });
    appendFileSync(file, `${text}\n`);
    return `${name},line=${readFileSync(file, 'utf8').split('\n').length - 1},`;
  });
  const args = [require.resolve('@biomejs/biome/bin/biome'), 'lint', '--reporter=github', '--max-diagnostics=none'];
  const said = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' }).stdout.split('\n');
  rmSync(folder, { recursive: true });
  const rulesAt = (place = '') =>
    said.flatMap(
      (line) => (line.includes(place) && /^::error .*?\/(no\w*Restricted\w+|noImportCycles),/.exec(line)?.[1]) || [],
    );
  expect(LINTED.map(([name, text], at) => [name, text, rulesAt(places[at]).join()])).toEqual(LINTED);
});
