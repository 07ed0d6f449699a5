/** Which test files `npm run test:changed` selects, shown on a small imaginary checkout. */
import path from 'node:path';
import { affectedTests } from '../../scripts/changed/files';

const CHECKOUT = new Map(
  Object.entries({
    'package.json': '',
    'docs/guide.md': '',
    'docs/protocol.md': '',
    'ops/unit.service': '',
    'src/bin.js': '',
    'src/cli/chat.ts': `import '../terminal/headless'; await import('../terminal/window');`,
    'src/chat/rules.ts': `import { gone } from './deleted';\nimport type { Row } from './types';`,
    'src/chat/deleted.ts': '',
    'src/chat/types.ts': 'export type Row = string;',
    'src/terminal/headless.ts': 'export {};',
    'src/terminal/window.ts': 'export {};',
    'src/web/page.tsx': 'export {};',
    'test/repo/documents.test.ts': 'test();',
    'test/support/jest/environment.js': 'exports.a = 1;',
    'test/support/pty.ts': `import { spawn } from '@lydell/node-pty';`,
    'test/unit/chat/rules.test.ts': `import '../../../src/chat/rules';\n// See \`docs/guide.md\`.`,
    'test/unit/chat/traces/first.txt': '',
    'test/unit/wire/examples.test.ts': `readFileSync(path.join(__dirname, '../../../docs/protocol.md'));`,
    'test/unit/wire/removed.test.ts': '',
    'test/e2e/servers.test.ts': 'test();',
    'test/e2e/browser.test.ts': `import type { Page } from 'playwright-core';`,
    'test/e2e/terminal.test.ts': `import '../support/pty';`,
  }),
);
const PROGRAM_TESTS = ['browser', 'servers', 'terminal'];
const ALL_TESTS = [...PROGRAM_TESTS, 'rules', 'examples'];

test.each([
  ['a document', 'docs/guide.md', []],
  ['a document that a test reads', 'docs/protocol.md', ['examples']],
  ['a test', 'test/e2e/servers.test.ts', ['servers']],
  ['a deleted test', 'test/unit/wire/removed.test.ts', []],
  ['a helper of a test', 'test/support/pty.ts', ['terminal']],
  ['a fixture that no test names', 'test/unit/chat/traces/first.txt', ['rules']],
  ['a source file', 'src/chat/rules.ts', [...PROGRAM_TESTS, 'rules']],
  ['a deleted source file that is still imported', 'src/chat/deleted.ts', [...PROGRAM_TESTS, 'rules']],
  ['a source file of which only types are imported', 'src/chat/types.ts', PROGRAM_TESTS],
  ['a file that the program may read', 'ops/unit.service', PROGRAM_TESTS],
  ['the web app', 'src/web/page.tsx', ['browser']],
  ['the terminal window', 'src/terminal/window.ts', ['terminal']],
  ['terminal code that also runs without a window', 'src/terminal/headless.ts', PROGRAM_TESTS],
  ['the dependencies', 'package.json', ALL_TESTS],
  ['the setup of Jest', 'test/support/jest/environment.js', ALL_TESTS],
])('a change of %s (%s) selects the tests in test/repo, and %j', (_, file, others) => {
  const selected = affectedTests([file], CHECKOUT).map((one) => path.basename(one, '.test.ts'));
  expect(selected.sort()).toEqual(['documents', ...others].sort());
});
