import type { StorageIdentity } from '../../../../src/store/journal/storage';

/** The cluster and the server that own the data folders in these tests. */
export const IDENTITY: StorageIdentity = { cluster: 'synod-test', server: 1, members: [1, 2, 3] };
