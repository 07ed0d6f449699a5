/**
 * The chat window on a terminal. Keys and events go through `update`, whose effects are carried out here, and the result of
 * `view` is painted. However the window ends, the terminal is restored.
 */

import { constants } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import type { Attachment } from '../chat/values/attachments';
import { Client, type ConnectOptions } from '../client/session/client';
import {
  type ClientEvent,
  isAccessRevoked,
  type OutageEvent,
  UNCONFIRMED,
  type UploadEvent,
} from '../client/session/events';
import type { Transfers } from '../client/session/transfers';
import { withEmoji } from '../client/text/emoji';
import { sanitizeLine } from '../client/text/sanitize';
import { DEFAULT_PREFERENCES, type Preferences } from '../config/preferences';
import { EXIT } from '../lib/exit';
import { writeError } from '../lib/log';
import { passToSession, type SessionOfView } from '../ui/effects';
import type { Drafts } from '../ui/model';
import type { PreferenceResult } from '../ui/preferences';
import { idOrName, recipientsOf } from '../ui/rooms';
import { openInBrowser } from './browser';
import { DraftSaver } from './draft-saver';
import { ExternalEditor } from './external-editor';
import { Highlighter } from './highlighter';
import { Keyboard } from './keyboard';
import { fileAt, listFiles, pathAndCaption, pathOf, saveFile } from './local-files';
import { clipboardSequence, multiplexerOf, notificationSequence, Painter, takesLinks } from './painter';
import { type Remembered, toRemember } from './remembered-rooms';
import { view } from './screen';
import { afterPrefix, chordOf, type Key } from './state/keys';
import type { DemoPanel, WindowEffect, WindowState } from './state/state';
import { needsTick, openWindow, update, type WindowEvent, type WindowOpening } from './update';
import { ASCII_GLYPHS, UNICODE_GLYPHS } from './view/style';
import { POLL_MS } from './widgets/cluster-pane';

/** The part of a client session that the window uses. It is a `Client`, or a fake in tests. */
export interface WindowClient extends SessionOfView, Pick<Client, 'savedIn' | 'active' | 'dispose'> {
  readonly state: Pick<Client['state'], 'unconfirmedMessages'>;
  readonly transfers: Pick<Transfers, 'upload' | 'download'>;
}

/** Writes the user's local files: preferences, drafts and the list of their rooms. */
export interface UserFiles {
  /** Changes a preference in the configuration file. */
  prefer(preferences: Preferences, key: string, text: string): PreferenceResult;
  /** Saves the drafts for the next window. @returns one line that says what went wrong; '' for nothing */
  keepDrafts(drafts: Drafts): string;
  /** Saves the user's name and rooms for the next window; undefined deletes them. */
  readonly keepRooms?: ((remembered: Remembered | undefined) => void) | undefined;
}

/** What `synod demo` adds to the window. */
export interface Demo {
  /** Runs the demo's action for a key, or returns undefined if it has none. A refused action rejects with a message. */
  onKey(chord: string): Promise<unknown> | undefined;
  /** The window appends each connection outage that its client experiences to this list, for the demo to report. */
  readonly outages: OutageEvent[];
  /** Returns the demo's part of the cluster pane. The window calls this every `POLL_MS`. */
  panelFor(state: WindowState): DemoPanel;
}

export interface WindowParts extends WindowOpening, UserFiles {
  readonly demo?: Demo | undefined;
  readonly wallMs: () => number;
  readonly connect: (
    onEvent: (event: ClientEvent) => void,
    ready: ConnectOptions['ready'],
    onProfiles: NonNullable<ConnectOptions['onProfiles']>,
  ) => WindowClient;
}

export type WindowOptions = Omit<WindowParts, 'wallMs' | 'connect'> & Omit<ConnectOptions, 'onEvent' | 'ready'>;

/** The minimum time between two redraws of the window. */
const DRAW_MS = 33;
/** How long to wait at exit for pending posts to be confirmed. */
const CLOSE_MS = 3000;
/** The notice after `/copy`. It cannot promise success, because a terminal does not acknowledge a clipboard write. */
const COPIED = 'copied, if your terminal allows that (tmux: set -g set-clipboard on); F3 lets you select it';
/** How long to wait for the session to close after a signal. */
const SIGNAL_MS = 500;
/** If Ctrl-Z has not suspended the process after this long, as without a job-control shell, the window is reopened. */
const STOPPED_MS = 100;
/** How often times on the screen are updated, milliseconds. */
const TICK_MS = 1000;
/** How long cluster events may occupy the event loop before it yields to keyboard input. */
const BUSY_MS = 8;
/** Saving a file larger than this shows a "saving" notice first, because it takes a while. */
const SLOW_BYTES = 1024 * 1024;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;

/** Shows the chat window until the user quits. @returns the exit status */
export function runWindow(options: WindowOptions): Promise<number> {
  return showWindow({
    ...options,
    wallMs: () => options.machine.clock.wallMs(),
    connect: (onEvent, ready, onProfiles) => new Client({ ...options, onEvent, ready, onProfiles }),
  });
}

/** Shows the chat window with a client that the caller supplies, so that tests and benchmarks need no cluster. */
export function showWindow(parts: WindowParts): Promise<number> {
  return new ChatWindow(parts).run();
}

class ChatWindow {
  private readonly unicode = /utf-?8/i.test(process.env.LC_ALL || process.env.LC_CTYPE || process.env.LANG || '');
  private readonly painter = new Painter({
    output: process.stdout,
    unicode: this.unicode,
    links: takesLinks(process.env),
    multiplexer: multiplexerOf(process.env),
  });
  private readonly drafts: DraftSaver;
  private readonly keyboard: Keyboard;
  private readonly editor = new ExternalEditor(process.env);
  private readonly client: WindowClient;
  private readonly timers: NodeJS.Timeout[] = [];
  private state: WindowState;
  private drawing: NodeJS.Timeout | undefined;
  private resumeTimer: NodeJS.Timeout | undefined;
  private lastError = '';
  private uploads = 0;
  /** The uploads that were still in progress when the user quit. */
  private unsent: readonly UploadEvent[] = [];
  /** Whether the terminal is temporarily released to the shell or the external editor. */
  private suspended = false;
  /** Whether the terminal has been restored for good, at exit. */
  private restored = false;
  /** The exit status (128 + signal number), once a signal has started the shutdown. */
  private signalStatus: number | undefined;
  private readonly exitStatus = Promise.withResolvers<number>();

  constructor(private readonly parts: WindowParts) {
    this.keyboard = new Keyboard(process.stdin, {
      onKey: (key) => this.onKey(key),
      onMouse: (mouse) => this.onInput({ type: 'mouse', mouse }),
      onFocus: (focused) => this.onInput({ type: 'focus', focused }),
      onBackground: (isLight) => this.handle({ type: 'background', isLight }),
      onPaste: (text) => this.onInput({ type: 'paste', text }),
      onEnd: () => this.onSignal('SIGHUP'),
    });
    this.drafts = new DraftSaver(parts.drafts ?? [], parts.keepDrafts, (text) => this.notice(text));
    const first = openWindow({ ...parts, preferences: preferencesOf(parts) }, this.painter.size, parts.wallMs());
    this.state = { ...first.model, code: new Highlighter(() => this.drawSoon()) };
    const pauses = new Pauses(() => performance.now());
    this.client = parts.connect(
      (event) => {
        this.handle({ type: 'client', event });
        this.saveRooms(event);
        if (event.type === 'outage') parts.demo?.outages.push(event);
        // Remember the error for the exit message. Skip `UNCONFIRMED`, which would hide the earlier error that caused it.
        if (event.type === 'error' && event.code !== UNCONFIRMED) this.lastError = event.message;
        if (event.type === 'ended') this.exitStatus.resolve(this.signalStatus ?? event.status);
      },
      () => pauses.next(),
      (profiles) => this.handle({ type: 'profiles', profiles }),
    );
    this.client.active();
    this.execute(first.effects);
  }

  /**
   * Saves the list of rooms after an event that may have changed it. If the device was signed out, deletes the list.
   */
  private saveRooms(event: ClientEvent): void {
    const isChange = event.type === 'sidebar-rows' || (event.type === 'room-event' && !event.target);
    if (isAccessRevoked(event)) this.parts.keepRooms?.(undefined);
    else if (isChange && this.state.chat.connection.state === 'online')
      this.parts.keepRooms?.(toRemember(this.state.chat));
  }

  /**
   * Handles a key. The demo's keys work only while the cluster pane is visible, as it shows which process they affect.
   */
  private onKey(key: Key): void {
    const { cluster, overlay, bareRoom, isPrefixed } = this.state;
    const chord = chordOf(isPrefixed ? afterPrefix(key) : key);
    if (cluster && !overlay && !bareRoom) this.parts.demo?.onKey(chord)?.catch(this.onLocalError);
    this.onInput({ type: 'key', key });
  }

  private onInput(event: WindowEvent): void {
    this.client.active();
    this.handle(event);
  }

  async run(): Promise<number> {
    const unlisten = this.listen();
    this.painter.onResize(() => this.handle({ type: 'resize', size: this.painter.size }));
    this.keyboard.start();
    // Redraw everything, because until raw mode began, the terminal echoed input such as VTE's initial focus report.
    this.painter.forget();
    this.painter.askBackground();
    this.drawSoon();
    const intervals = [setInterval(() => this.tick(), TICK_MS), setInterval(() => this.poll(), POLL_MS)];
    const ended = await this.exitStatus.promise;
    await this.editor.end();
    for (const interval of intervals) clearInterval(interval);
    this.restore();
    unlisten();
    for (const timer of this.timers) clearTimeout(timer);
    const { savedIn } = this.client;
    const messages = this.client.state.unconfirmedMessages;
    this.client.dispose();
    if (ended === EXIT.unconfirmed || (savedIn !== '' && messages > 0))
      printError(formatUnconfirmed(messages, savedIn));
    for (const { name } of this.unsent) printError(`the upload of ${name} was not finished; upload it again`);
    if (ended === EXIT.failure && this.lastError !== '') printError(this.lastError);
    return ended;
  }

  /** Listens for everything that ends the process or takes its terminal. @returns a function that stops listening */
  private listen(): () => void {
    const onSignal = (signal: NodeJS.Signals) => this.onSignal(signal);
    const onContinued = () => this.resume();
    const onExit = () => this.restore();
    for (const signal of SIGNALS) process.on(signal, onSignal);
    process.on('SIGTSTP', this.onStop);
    process.on('SIGCONT', onContinued);
    process.on('exit', onExit);
    // Prepend these listeners, so that the terminal is restored before Node prints an uncaught error.
    process.prependListener('uncaughtExceptionMonitor', onExit);
    process.prependListener('unhandledRejection', onExit);
    // Detach other error listeners of standard output while the window is open, so that only the window handles a closed
    // terminal.
    const others = process.stdout.listeners('error') as ((error: Error) => void)[];
    process.stdout.removeAllListeners('error').on('error', this.onNoTerminal);
    return () => {
      // After a signal, keep the listeners, so that another signal or a terminal error cannot interrupt the remaining cleanup.
      if (this.signalStatus !== undefined) return;
      process.stdout.off('error', this.onNoTerminal);
      for (const listener of others) process.stdout.on('error', listener);
      for (const signal of SIGNALS) process.off(signal, onSignal);
      process.off('SIGTSTP', this.onStop);
      process.off('SIGCONT', onContinued);
      process.off('exit', onExit);
      process.off('uncaughtExceptionMonitor', onExit);
      process.off('unhandledRejection', onExit);
    };
  }

  /** Closes the session and exits within `SIGNAL_MS`, or at once on a second signal. */
  private onSignal(signal: NodeJS.Signals): void {
    // Ctrl-C is meant for the editor, but reaches every process on the terminal.
    if (this.editor.isRunning && (signal === 'SIGINT' || signal === 'SIGQUIT')) return;
    const status = statusOf(signal);
    if (this.signalStatus !== undefined) return this.exitStatus.resolve(status);
    this.signalStatus = status;
    this.client.close();
    this.after(SIGNAL_MS, () => this.exitStatus.resolve(status));
  }

  private poll(): void {
    const demo = this.parts.demo?.panelFor(this.state);
    if (this.state.cluster) this.handle({ type: 'poll', demo });
  }

  private tick(): void {
    if (needsTick(this.state)) this.handle({ type: 'tick' });
  }

  private readonly onStop = () => this.suspend();
  private readonly onNoTerminal = () => this.onSignal('SIGHUP');

  private handle(event: WindowEvent): void {
    const { model, effects } = update(this.state, event, this.parts.wallMs());
    this.state = model;
    this.drafts.onChange(model);
    this.execute(effects);
    this.drawSoon();
  }

  private execute(effects: readonly WindowEffect[]): void {
    for (const effect of effects) {
      switch (effect.type) {
        case 'close':
          this.unsent = this.state.chat.uploads;
          this.client.close();
          this.after(CLOSE_MS, () => this.leave());
          break;
        case 'quit':
          this.leave();
          break;
        case 'set-preference': {
          const result = this.parts.prefer(this.state.chat.preferences, effect.key, effect.text);
          this.handle({ type: 'preference-set', key: effect.key, result });
          break;
        }
        case 'notify':
          this.painter.write(notificationSequence(effect, process.env));
          break;
        case 'copy':
          this.painter.write(clipboardSequence(effect.text));
          this.notice(COPIED);
          break;
        case 'open-link':
          openInBrowser(effect.address, process.env, (text) => this.notice(text));
          break;
        case 'upload':
        case 'picture':
          this.upload(effect).catch(this.onLocalError);
          break;
        case 'save':
          this.save(effect.file, effect.path).catch(this.onLocalError);
          break;
        case 'list-files':
          listFiles(effect.folder, effect.start).then(
            (names) => this.handle({ type: 'files-listed', path: effect.folder + effect.start, names }),
            this.onLocalError,
          );
          break;
        case 'suspend':
          this.suspend();
          break;
        case 'edit-draft':
          void this.editDraft(effect.room, effect.text);
          break;
        case 'repaint':
          this.painter.forget();
          break;
        default:
          passToSession(this.client, effect, this.state.chat);
      }
    }
  }

  private async upload(effect: Extract<WindowEffect, { readonly type: 'upload' | 'picture' }>): Promise<void> {
    const room = 'room' in effect ? idOrName(this.state.chat, effect.room) : '';
    const recipients = recipientsOf(this.state.chat, room);
    const { path, caption } = pathAndCaption(effect);
    const file = { ...(await fileAt(pathOf(path))), text: withEmoji(caption) };
    this.uploads += 1;
    this.client.transfers.upload({ ...file, ...effect, ...recipients, room }, `${effect.type} ${this.uploads}`);
  }

  private async save({ id, name, bytes }: Attachment, typed: string): Promise<void> {
    if (bytes > SLOW_BYTES) this.notice(`saving ${name}`);
    this.notice(`saved as ${await saveFile(pathOf(typed), name, this.client.transfers.download(id, 0, bytes))}`);
  }

  private readonly onLocalError = ({ message }: Error) =>
    this.handle({ type: 'client', event: { type: 'error', code: 'local', message } });

  private notice(text: string): void {
    this.handle({ type: 'notice', text });
  }

  /** Exits without waiting for confirmations. The exit status says whether all posts were committed. */
  private leave(): void {
    this.exitStatus.resolve(this.client.state.unconfirmedMessages > 0 ? EXIT.unconfirmed : EXIT.ok);
  }

  /** Schedules a draw after `DRAW_MS`, coalescing all changes until then. */
  private drawSoon(): void {
    if (this.suspended || this.restored) return;
    this.drawing ??= setTimeout(() => {
      this.drawing = undefined;
      this.painter.paint(view(this.state, this.unicode ? UNICODE_GLYPHS : ASCII_GLYPHS));
    }, DRAW_MS);
  }

  /** Gives the terminal to the person's own editor. Events are handled meanwhile, but nothing is drawn. */
  private async editDraft(room: string, text: string): Promise<void> {
    if (this.suspended || this.restored) return;
    this.releaseTerminal();
    const edited = await this.editor.edit(text);
    if (this.signalStatus !== undefined) return;
    this.resume();
    this.handle({ type: 'draft-edited', room, ...edited });
  }

  /** Releases the terminal to another program. The SIGTSTP handler is removed, so that Ctrl-Z there suspends this process too. */
  private releaseTerminal(): void {
    this.suspended = true;
    this.stopDrawing();
    this.keyboard.stop();
    this.painter.restore();
    process.off('SIGTSTP', this.onStop);
  }

  /** Ctrl-Z: releases the terminal, and suspends this process's whole process group. */
  private suspend(): void {
    if (this.suspended || this.restored) return;
    this.releaseTerminal();
    process.kill(0, 'SIGTSTP');
    // Without a job-control shell, SIGTSTP does not suspend the process, so reopen the window after a short delay.
    this.resumeTimer = setTimeout(() => this.resume(), STOPPED_MS);
  }

  /** Reacquires and reinitializes the terminal. Also needed after an external SIGSTOP, as another program may have used it since. */
  private resume(): void {
    clearTimeout(this.resumeTimer);
    if (this.restored || this.editor.isRunning) return;
    if (this.suspended) process.on('SIGTSTP', this.onStop);
    else this.painter.restore();
    this.suspended = false;
    this.keyboard.stop();
    this.keyboard.start();
    this.painter.take();
    // The terminal may have been resized meanwhile. SIGWINCH makes Node read its size again.
    process.kill(process.pid, 'SIGWINCH');
    this.handle({ type: 'resize', size: this.painter.size });
  }

  private restore(): void {
    if (this.restored) return;
    this.restored = true;
    this.drafts.saveNow();
    this.editor.dispose();
    this.stopDrawing();
    if (this.signalStatus === statusOf('SIGHUP')) this.keyboard.abandon();
    else this.keyboard.stop();
    this.painter.destroy();
  }

  private stopDrawing(): void {
    clearTimeout(this.drawing);
    this.drawing = undefined;
  }

  private after(ms: number, then: () => void): void {
    this.timers.push(setTimeout(then, ms));
  }
}

function statusOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

function formatUnconfirmed(messages: number, savedIn: string): string {
  const posts = `${messages} of your messages ${messages === 1 ? 'was' : 'were'} not confirmed`;
  return savedIn === '' ? posts : `${posts}. Start synod chat again to send them from ${savedIn}`;
}

/**
 * Adapts the user's preferences to the terminal; `/set` can override the result. NO_COLOR turns colours off
 * (no-color.org). In GNU screen the mouse is turned off, because with it screen holds back Esc until the next key,
 * and the two together read as Alt and that key.
 */
function preferencesOf({ preferences = DEFAULT_PREFERENCES }: WindowParts): Preferences {
  const { NO_COLOR, STY, TMUX, TERM = '' } = process.env;
  // Over ssh only `TERM` is known, so a tmux that sets it to `screen` has to be treated as GNU screen.
  const isScreen = STY || (TERM.startsWith('screen') && !TMUX);
  // These terminals would approximate the 256 colours with 16, which makes some text unreadable.
  const hasFewColours = TERM === 'linux' || (isScreen && !TERM.includes('256'));
  const theme = hasFewColours && preferences.theme === 'auto' ? '16' : preferences.theme;
  return { ...preferences, theme: NO_COLOR ? 'none' : theme, ...(isScreen && { mouse: 'off' }) };
}

function printError(message: string): void {
  writeError(`synod chat: ${sanitizeLine(message)}\n`);
}

/** Yields to the event loop during a flood of cluster events, so that keyboard input is still handled. */
export class Pauses {
  private busySince = 0;

  constructor(private readonly nowMs: () => number) {}

  /** Call this after each event. If it is time to yield, it returns a promise that the next event must wait for. */
  next(): Promise<void> | undefined {
    if (this.nowMs() - this.busySince < BUSY_MS) return undefined;
    return setImmediate().then(() => {
      this.busySince = this.nowMs();
    });
  }
}
