import { readFileSync } from 'node:fs';
import path from 'node:path';
import { commandLine } from '../../../src/cli/program';

const program = commandLine(() => {});

test('--help begins with the first sentence of the README', () => {
  const readme = readFileSync(path.join(__dirname, '../../../README.md'), 'utf8');
  expect(program.description()).toBe(/^# Synod\s+([^.]+\.)/.exec(readme)?.[1]?.replace(/\s+/g, ' '));
});

test('--help lists last the commands that `synod run` starts internally', () => {
  const lastGroup = program.helpInformation().split('\n\n').at(-1) as string;
  expect(lastGroup).toMatch(/^Started by synod run/);
  expect(lastGroup.match(/(?<=^ {2})\w+/gm)).toEqual(['server', 'balancer', 'gateway', 'supervise']);
});
