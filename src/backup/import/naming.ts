/** Gives each imported person, author and room a valid, unique name that is as close as possible to the original. Pure. */
import { type ChatLimits, MAX_NAME_UNITS } from '../../chat/limits';
import { NAME_CHARACTERS, nickName, roomName } from '../../chat/names';
import { shown } from '../export/records';
import type { Origin } from './catalogue';

type What = 'nick' | 'room';

interface Named {
  readonly id: string;
  readonly name: string;
}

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
    const stem = this.stemOf(what, written);
    for (let number = 1; ; number = Math.max(number, this.numbers.get(what + stem) ?? 1) + 1) {
      const name = this.validName(what, this.numbered(stem, number));
      if (name === undefined || !isFree(name)) continue;
      if (number > 1) this.numbers.set(what + stem, number);
      // In a Slack export, only the ID distinguishes entries with the same name, so include it in the report.
      const from = number > 1 && this.origin.kind === 'slack' ? ` with the id ${shown(id)}` : '';
      if (name !== written) this.report(`the ${what} ${shown(written)}${from} becomes ${name}`);
      return name;
    }
  }

  /** Derives a base name that is valid as it is or with a suffix such as `-2`. A reserved nick is valid only with the suffix. */
  private stemOf(what: What, written: string): string {
    const madeOf = (allowed: RegExp) =>
      [...written.slice(0, MAX_NAME_UNITS).normalize('NFKC')]
        .map((one) => (allowed.test(one) ? one : ' '))
        .join('')
        .replace(/^[ ._-]+/, '')
        .trimEnd()
        .replace(/ +/g, '-');
    const isUsable = (stem: string) => [1, 2].some((number) => this.validName(what, this.numbered(stem, number)));
    return this.validName(what, written) ?? [madeOf(NAME_CHARACTERS), madeOf(/[\w.-]/)].find(isUsable) ?? 'unnamed';
  }

  private numbered(stem: string, number: number): string {
    const suffix = number === 1 ? '' : `-${number}`;
    // A nick must not mix digits of different scripts, so replace non-ASCII digits before appending the suffix.
    const letters = [...(number === 1 ? stem : stem.replace(/(?!\d)\p{Nd}\p{M}*/gu, '0'))];
    return letters.slice(0, this.limits.nameChars - suffix.length).join('') + suffix;
  }

  private validName(what: What, name: string): string | undefined {
    return (what === 'nick' ? nickName : roomName)(name, this.limits);
  }
}
