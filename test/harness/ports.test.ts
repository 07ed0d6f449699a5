import { freePorts } from './ports';

test('no port is given out twice, although nobody listens on any of them', async () => {
  const [calls, count] = [60, 10];
  const firsts = await Promise.all(Array.from({ length: calls }, () => freePorts(count)));
  const ports = firsts.flatMap((first) => Array.from({ length: count }, (_, offset) => first + offset));
  expect(new Set(ports).size).toBe(calls * count);
});
