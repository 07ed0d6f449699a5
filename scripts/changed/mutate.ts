/**
 * `npm run mutate -- [BASE] [FILE...] [TESTS...]`: mutation testing. Stryker makes small changes to the code (mutants), one at a
 * time. A mutant survives if no test fails, which means that a bug in that place would go unnoticed (docs/how-to/test.md).
 */
import path from 'node:path';
import ts from 'typescript';
import setUpTests from '../../test/support/jest/own-data';
import { changedSince, fail, git, readCheckout, testsUsing } from './files';

const QUICK_TEST = /^test\/unit\/(?!.*\.long\.)/;

/** Code is pure if the linter forbids it to import Node's modules. */
function isPure(file: string): boolean {
  const { overrides } = ts.readConfigFile('biome.jsonc', ts.sys.readFile).config;
  const globs: string[] = overrides.find((one: unknown) => JSON.stringify(one).includes('"node:*"')).includes;
  return globs.findLast((glob) => path.matchesGlob(file, glob.replace(/^!/, '')))?.startsWith('src/') ?? false;
}

/** The lines of a file that were added or changed, in Stryker's notation. A file that git does not track yet counts as a whole. */
function changedLines(base: string, file: string): readonly string[] {
  if (git('ls-files', file) === '') return [file];
  const hunks = [...git('diff', '--unified=0', base, '--', file).matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)];
  return hunks.flatMap(([, from = '', count = '1']) => (count === '0' ? [] : `${file}:${from}-${+from + +count - 1}`));
}

async function main(args: readonly string[]): Promise<void> {
  const named = args.filter((arg) => arg.startsWith('src/'));
  const paths = args.filter((arg) => arg.startsWith('test/'));
  const [base, ...extra] = args.filter((arg) => !named.includes(arg) && !paths.includes(arg));
  if (extra.length > 0 || !(base ?? named[0])) fail('usage: npm run mutate -- [BASE] [src/FILE...] [test/PATH...]');
  const checkout = readCheckout([]);
  const namedFiles = named.map((arg) => arg.replace(/:\d+-\d+$/, ''));
  for (const file of namedFiles) if (!checkout.get(file)) fail(`${file} is not a source file`);
  const changed = base ? changedSince(base).filter((file) => checkout.get(file) && isPure(file)) : [];
  const mutate = [...named, ...changed.flatMap((file) => changedLines(base as string, file))];
  if (mutate.length === 0) return console.log(`No pure code was added or changed since ${base}.`);
  const isChosen = (file: string) => (paths[0] ? paths.some((one) => file.startsWith(one)) : QUICK_TEST.test(file));
  const testFiles = testsUsing([...namedFiles, ...changed], checkout).filter(isChosen);
  if (testFiles.length === 0) fail('none of the chosen tests imports this code; name others, such as test/unit/server');

  setUpTests();
  const { Stryker } = await import('@stryker-mutator/core');
  const mutants = await new Stryker({ mutate, testFiles }).runMutationTest();

  const survivors = mutants.filter(({ status }) => status === 'Survived' || status === 'NoCoverage');
  survivors.sort((a, b) => a.fileName.localeCompare(b.fileName) || a.location.start.line - b.location.start.line);
  for (const { fileName, location: at, replacement, status } of survivors) {
    const file = path.relative('.', fileName);
    const line = checkout.get(file)?.split('\n')[at.start.line - 1] ?? '';
    const original = line.slice(at.start.column - 1, at.end.line > at.start.line ? undefined : at.end.column - 1);
    const note = status === 'NoCoverage' ? '  (no test runs this)' : '';
    console.log(`${file}:${at.start.line}  ${original}  →  ${replacement?.replace(/\s+/g, ' ')}${note}`);
  }
  const tried = mutants.filter(({ status }) => status !== 'Ignored').length;
  console.log(
    `${survivors.length} of ${tried} mutants survived. Skipped in load-time code: ${mutants.length - tried}.`,
  );
}

main(process.argv.slice(2)).catch((error) => fail(error.message));
