import type { StorageIdentity } from '../../../../src/store/journal/storage';

/** Whose data the tests write. */
export const IDENTITY: StorageIdentity = { cluster: 'synod-test', server: 1, members: [1, 2, 3] };
