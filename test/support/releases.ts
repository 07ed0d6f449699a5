/** Which releases the tests of compatibility use. A release is recorded once, when it is made (CONTRIBUTING.md). */
import { VERSION } from '../../src/lib/version';

/** The release that this build must upgrade without a stop. */
export const PREVIOUS_RELEASE = '0.5.0';

/** Between two releases, the version in package.json ends with `-dev`, and nothing of it is recorded. */
export const LATEST_RELEASE = VERSION.endsWith('-dev') ? PREVIOUS_RELEASE : VERSION;
