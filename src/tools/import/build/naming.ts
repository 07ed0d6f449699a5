/** Gives each imported person, author and room a valid, unique name that is as close as possible to the original. Pure. */

import { stemOf, withSuffix } from '../../../chat/rules/usernames';
import type { ChatLimits } from '../../../chat/values/limits';
import { nickName, roomName } from '../../../chat/values/names';
import { shown } from '../../export/records';
import type { Entry, Origin } from './catalogue';

type What = 'nick' | 'room';

type Named = Pick<Entry<unknown>, 'id' | 'name'>;

export class Naming {
  /** The last numeric suffix used for each name, so that the search for a free one resumes there. */
  private readonly numbers = new Map<string, number>();

  constructor(
    private readonly limits: ChatLimits,
    private readonly origin: Origin,
    private readonly report: (text: string) => void,
  ) {}

  /** The order in which to assign names: already valid names first, so that a corrected name cannot take one of them. */
  inOrder<One extends Named>(what: What, all: readonly One[]): readonly One[] {
    const mustChange = ({ name }: One) => this.validName(what, name) !== name;
    return [...all.filter((one) => !mustChange(one)), ...all.filter(mustChange)];
  }

  /** The first of `name`, `name-2`, … that is valid and free. */
  give(what: What, { id, name: written }: Named, isFree: (name: string) => boolean): string {
    const stem = stemOf(written, this.limits, (name) => this.validName(what, name));
    for (let number = 1; ; number = Math.max(number, this.numbers.get(what + stem) ?? 1) + 1) {
      const name = this.validName(what, withSuffix(stem, number, this.limits));
      if (name === undefined || !isFree(name)) continue;
      if (number > 1) this.numbers.set(what + stem, number);
      // If a name needed a numeric suffix, report the Slack ID too, because nothing else distinguishes people or
      // channels with the same name.
      const from = number > 1 && this.origin.kind === 'slack' ? ` with the id ${shown(id)}` : '';
      if (name !== written) this.report(`the ${what} ${shown(written)}${from} becomes ${name}`);
      return name;
    }
  }

  private validName(what: What, name: string): string | undefined {
    return (what === 'nick' ? nickName : roomName)(name, this.limits);
  }
}
