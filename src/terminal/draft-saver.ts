/** Saves unsent drafts shortly after each change and at exit, so that the terminal client can restore them at its next start. */

import { draftsOf } from '../ui/drafts';
import type { Drafts } from '../ui/model';
import { unsentIn } from './state/editor';
import { draftEditorOf, editOf, type WindowState } from './state/state';
import { asCommand } from './widgets/edit-mode';

/** The longest delay between a change to a draft and saving it. A killed process can lose the changes of this interval. */
const SAVE_MS = 500;

export function draftsToSave(state: WindowState): Drafts {
  return draftsOf(state.chat, (room) => unsentIn(draftEditorOf(state, room)) || asCommand(editOf(state, room)));
}

export class DraftSaver {
  private state: WindowState | undefined;
  private timer: NodeJS.Timeout | undefined;
  /** The drafts that were last saved, as JSON. They are compared with the current ones to skip needless writes. */
  private saved: string;
  private lastProblem = '';

  /**
   * @param found the drafts that are already saved
   * @param save writes drafts to the disk; returns one line that says what went wrong, or ''
   */
  constructor(
    found: Drafts,
    private readonly save: (drafts: Drafts) => string,
    private readonly onProblem: (text: string) => void,
  ) {
    this.saved = JSON.stringify(found);
  }

  onChange(state: WindowState): void {
    if (state.chat.rooms === this.state?.chat.rooms && state.edits === this.state.edits) return;
    this.state = state;
    this.timer ??= setTimeout(() => this.saveNow(), SAVE_MS);
  }

  /** Saves the drafts without waiting for the timer, unless they are unchanged since the last save. */
  saveNow(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    if (!this.state) return;
    const drafts = draftsToSave(this.state);
    const text = JSON.stringify(drafts);
    if (text === this.saved) return;
    const problem = this.save(drafts);
    if (problem === '') this.saved = text;
    // Report a recurring error, such as a full disk, only once and not at every save.
    if (problem !== '' && problem !== this.lastProblem) this.onProblem(problem);
    this.lastProblem = problem;
  }
}
