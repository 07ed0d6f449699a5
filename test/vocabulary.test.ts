/** Keeps retired words out of the identifiers in src, the names of all files, and the headings of the documents. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';

const ROOT = path.join(__dirname, '..');
/** Not part of the repository: see .gitignore. */
const UNTRACKED = /(^|\/)node_modules$|^(\.git|dist(-.*)?|data|coverage)$/;
/** These record the names that earlier releases used. */
const EXEMPT = /^(test\/releases|CHANGELOG\.md)$/;

type Kind = 'identifier' | 'file name' | 'heading';

interface Retired {
  /** Matches whole words of a name, which is split into lower-case words first: `MAX_DOORS` becomes `max doors`. */
  readonly words: string;
  readonly use: string;
  /** Matches the names, as written, in which the word has its standard meaning. */
  readonly except?: RegExp;
  /** Default: all kinds of names, in all files. */
  readonly only?: (kind: Kind, file: string) => boolean;
}

const isIdentifier = (kind: Kind) => kind === 'identifier';

const RETIRED: readonly Retired[] = [
  { words: 'doors?', use: 'gateway' },
  { words: 'births?|(un)?born', use: 'log ID' },
  { words: 'volumes?', use: 'segment', except: /docker/i },
  { words: 'pieces?', use: 'chunk' },
  { words: 'witness(es)?', use: 'last-write marker' },
  { words: 'inert', use: 'sanitized' },
  { words: 'mend(s|ed|ing)?', use: 'repair' },
  { words: 'seams?', use: 'outage' },
  { words: 'sheets?', use: 'dialog', except: /style ?sheet/i },
  // `question` is also a method of Node's readline.
  { words: 'questions?', use: 'query or request', only: (_, file) => file !== 'src/cli/maintain/prompt.ts' },
  { words: 'asks?|(un)?asked|asking', use: 'query or request' },
  { words: 'steady', use: 'monotonic' },
  { words: 'appoint(s|ed)?', use: 'set moderator' },
  { words: 'most', use: 'max', except: /\bat most\b/i },
  { words: 'least', use: 'min', except: /^least(Occupied|Useful)|\bat least\b/i },
  { words: 'operators?', use: 'admin or moderator', except: /^(RPL|ERR)_/, only: isIdentifier },
  // `hook` is also a method of commander.
  {
    words: 'hooks?',
    use: 'webhook',
    except: /^(SessionHooks|hooks)$/,
    only: (_, file) => file !== 'src/cli/program.ts',
  },
  { words: 'in words$', use: 'format…', only: isIdentifier },
  {
    words: '^(answer|place)$',
    use: 'a name that says what the type is',
    except: /^[a-z#]|^[A-Z]+$/,
    only: isIdentifier,
  },
  { words: '^on link$|link state', use: 'connection', only: isIdentifier },
  {
    words: 'lines?',
    use: 'message',
    except: /^LINE_BREAK$/,
    only: (_, file) => /^src\/(chat|server|store|protocol)\//.test(file),
  },
];

const RULES = RETIRED.map((rule) => ({ ...rule, pattern: new RegExp(`\\b(${rule.words})\\b`) }));
const ANY_RULE = new RegExp(RULES.map(({ pattern }) => pattern.source).join('|'));

function filesIn(folder: string): readonly string[] {
  return readdirSync(path.join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const file = path.posix.join(folder, entry.name);
    if (UNTRACKED.test(file) || EXEMPT.test(file)) return [];
    return entry.isDirectory() ? filesIn(file) : [file];
  });
}

function identifiersIn(file: string, text: string): readonly string[] {
  const names = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isMemberName(node)) names.add(node.text);
    else ts.forEachChild(node, visit);
  };
  const options = { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
  visit(ts.createSourceFile(file, text, options));
  return [...names];
}

function headingsIn(text: string): readonly string[] {
  return text.replace(/^```[\s\S]*?^```/gm, '').match(/(?<=^#+ ).*/gm) ?? [];
}

function problemsOfName(kind: Kind, file: string, name: string): readonly string[] {
  const words = (name.match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g) ?? []).join(' ').toLowerCase();
  if (!ANY_RULE.test(words)) return [];
  return RULES.flatMap(({ pattern, use, except, only }) => {
    const word = pattern.exec(words)?.[0];
    if (!word || except?.test(name) || only?.(kind, file) === false) return [];
    return [`${file}: the ${kind} "${name}" has the retired word "${word}"; use ${use}`];
  });
}

/** Parsing is slow, so it is skipped for a file that has retired words only in lines of comment. */
function problemsOfCode(file: string, text: string): readonly string[] {
  const check = (name: string) => problemsOfName('identifier', file, name);
  const tokens = new Set(text.replace(/^ *(\/\/.*|\/\*\*[\s\S]*?\*\/)/gm, '').match(/\w+/g));
  return [...tokens].some((token) => check(token).length > 0) ? identifiersIn(file, text).flatMap(check) : [];
}

function problemsOf(file: string, read: () => string): readonly string[] {
  const headings = /^(README|docs\/.*)\.md$/.test(file) ? headingsIn(read()) : [];
  return [
    ...problemsOfName('file name', file, file),
    ...(/^src\/.*\.(tsx?|js)$/.test(file) ? problemsOfCode(file, read()) : []),
    ...headings.flatMap((name) => problemsOfName('heading', file, name)),
  ];
}

test('identifiers, file names and headings use no word from the list of retired terms', () => {
  const files = filesIn('');
  expect(files).toEqual(expect.arrayContaining(['README.md', 'src/cli/data/backup.ts']));
  expect(files.flatMap((file) => problemsOf(file, () => readFileSync(path.join(ROOT, file), 'utf8')))).toEqual([]);
});

test.each([
  ['src/gateway/a.ts', 'const MAX_DOORS = 1;', 'gateway'],
  ['src/store/a.ts', 'class A { #openVolume() {} }', 'segment'],
  ['src/web/a.tsx', 'const a = <IRCSheet />;', 'dialog'],
  ['src/chat/a.ts', 'const { lastLine } = room;', 'message'],
  ['src/client/a.ts', 'interface Answer {}', 'a name that says what the type is'],
  ['test/e2e/doors.test.ts', '', 'gateway'],
  ['docs/a.md', 'Text\n\n## The witness file', 'last-write marker'],
])('the vocabulary check reports a retired word in a file %s with the content %j', (file, text, use) => {
  expect(problemsOf(file, () => text)).toEqual([expect.stringContaining(`; use ${use}`)]);
});

test.each([
  ['src/web/a.tsx', `const task = <p title="door">Ask an admin</p>; // at most once`],
  ['src/gateway/irc/a.ts', 'const answer = parseLine(webhook, document.styleSheets);'],
  ['docs/a.md', '# For operators\n```sh\n# ask the door\n```\n## Docker volumes'],
])('the vocabulary check allows retired words in strings, comments and standard terms (file: %s)', (file, text) => {
  expect(problemsOf(file, () => text)).toEqual([]);
});
