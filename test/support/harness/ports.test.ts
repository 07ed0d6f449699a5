import { freePorts } from './ports';

test("the tests' port allocator never returns a port twice, even if it is still unused", async () => {
  const calls = 60;
  const count = 10;
  const firsts = await Promise.all(Array.from({ length: calls }, () => freePorts(count)));
  const ports = firsts.flatMap((first) => Array.from({ length: count }, (_, offset) => first + offset));
  expect(new Set(ports).size).toBe(calls * count);
});
