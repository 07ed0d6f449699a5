/** `synod oncall`: prints who is on call for each group, until when, who is next, and whether a page would reach them. */

import { answerLines } from '../../client/text/events';
import { printResult } from '../common/context';
import { asMember } from './admin-session';
import { targetOf } from './target';
import type { SessionFlags } from './user-session';

export function oncall(group: string | undefined, flags: SessionFlags): Promise<void> {
  return asMember(targetOf(flags), flags, 'reading', async ({ query }) => {
    const answer = await query('on-call', { group });
    printResult(flags, answer.rows, answerLines(answer));
  });
}
