import path from 'node:path';
import { chatCommand } from '../../../../src/cli/common/context';

test.each([
  ['config/cluster-3.json', 'npm run chat'],
  [path.resolve('config/cluster-3.json'), 'npm run chat'],
  ['config/cluster-5.json', 'npx synod chat --config config/cluster-5.json'],
  ['my cluster/cluster.json', "npx synod chat --config 'my cluster/cluster.json'"],
])('for the configuration file %s, the suggested chat command opens that cluster', (file, command) => {
  expect(chatCommand({ file })).toBe(command);
});
