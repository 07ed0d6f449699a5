/** `synod members` takes host names, and gives each host a server and a balancer. */
import { balancersFor, serverWordsOf } from '../../../../src/cli/install/member-hosts';
import { checkConfig } from '../../../../src/config/load';

const URL = 'https://chat.example.org';
const serverAt = (host: string, id: number) => ({
  id,
  pub: `tcp://${host}:7402`,
  rep: `tcp://${host}:7403`,
  dataDir: `server-${id}`,
});
const balancerAt = (host: string, id: number) => ({ id, clients: `tcp://${host}:7400`, servers: `tcp://${host}:7401` });
const configWith = (balancers: readonly object[]) =>
  checkConfig('cluster.json', {
    cluster: 'test',
    url: URL,
    servers: ['a', 'b', 'c'].map((host, at) => serverAt(host, at + 1)),
    balancers,
  });
const config = configWith([balancerAt('a', 1), balancerAt('b', 2), balancerAt('c', 3)]);

test.each([
  ['add', 'D e', '6=d:7402 7=e:7402'],
  ['replace', 'c d', '3 6=d:7402'],
  ['remove', 'b c', '2 3'],
  ['add', 'c d', '3=c:7402 6=d:7402'],
  ['replace', '3 9=d:7420', '3 9=d:7420'],
])('"synod members %s %s" resolves the host names to the server IDs and addresses %s', (action, words, expected) => {
  expect(serverWordsOf(action, words.split(' '), config, [1, 2, 3, 5]).join(' ')).toBe(expected);
});

test('removing a host that runs no server is refused', () => {
  expect(() => serverWordsOf('remove', ['d'], config, [1, 2, 3])).toThrow('d: no server is on that host');
});

test('replacing a host replaces its balancer, and leaves balancer-only hosts alone', () => {
  const before = configWith([...config.balancers, balancerAt('edge', 4)]);
  expect(balancersFor(before, [serverAt('a', 1), serverAt('b', 2), serverAt('d', 4)])).toEqual([
    balancerAt('a', 1),
    balancerAt('b', 2),
    balancerAt('edge', 4),
    balancerAt('d', 5),
  ]);
});

test("a new host serves the chat's URL if all existing hosts do", () => {
  const before = configWith(config.balancers.map((one) => ({ ...one, url: URL })));
  expect(balancersFor(before, [...before.servers, serverAt('d', 4)]).at(-1)).toEqual({
    ...balancerAt('d', 4),
    url: URL,
  });
});

test('adding a server adds no balancer if the balancers run on separate hosts', () => {
  const before = configWith([balancerAt('edge', 1)]);
  expect(balancersFor(before, [...before.servers, serverAt('d', 4)])).toEqual(before.balancers);
});
