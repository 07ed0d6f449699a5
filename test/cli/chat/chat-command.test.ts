import path from 'node:path';
import { chatCommand } from '../../../src/cli/context';

test.each([
  ['config/cluster-3.json', 'npm run chat'],
  [path.resolve('config/cluster-3.json'), 'npm run chat'],
  ['config/cluster-5.json', 'npx synod chat --config config/cluster-5.json'],
  ['my cluster/cluster.json', "npx synod chat --config 'my cluster/cluster.json'"],
])('the balancer prints the command that opens a chat with %s', (file, command) => {
  expect(chatCommand({ file })).toBe(command);
});
