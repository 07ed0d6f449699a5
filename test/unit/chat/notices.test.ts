/** Tests the notices that the servers send to people about their accounts. */

import { tell } from '../../../src/chat/rules/notices';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { keyFor } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { ALICE, World } from './world';

test.each([
  [VERSION_0_5, '_synod'],
  [VERSION_0_5 - 1, 'sign-in'],
])(
  'an account notice comes from the nick _synod since 0.5.0, and from sign-in before (protocol version %i, sender: %s)',
  (version, nick) => {
    const world = new World(FIRST_LIMITS, version);
    world.open(ALICE, 'alice');
    const application = world.state.newApplication(1, 1, 1);
    tell(application, keyFor(ALICE), 'hello');
    expect(application.runs).toMatchObject([{ nick }]);
  },
);
