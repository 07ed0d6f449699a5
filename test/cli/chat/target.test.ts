import { targetOf } from '../../../src/cli/chat/target';
import { configOf } from '../../../src/cli/context';
import { endpointsOf } from '../../../src/config/schema';

jest.mock('../../../src/lib/log');

afterEach(() => jest.restoreAllMocks());

test('--insecure ignores SYNOD_KEY, and uses the default configuration', () => {
  jest.replaceProperty(process, 'env', { SYNOD_KEY: 'client.key' });
  expect(targetOf({ insecure: true }).endpoints).toEqual(endpointsOf(configOf({})));
});
