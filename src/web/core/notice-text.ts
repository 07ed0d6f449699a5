/** Turns a notice into a sentence for the web app. The servers and the model word notices in lower case, without a full stop. */

const COMMAND = /(^|\s)\/[a-z]|\bsynod [a-z]/;
/** The first words that get capitalized. Any other first word may be a nick or a room name, whose case must be kept. */
const FIRST_WORD =
  /^(?=(a|an|allow|ask|cannot|could|each|in|join|new|no|nobody|not|nothing|notifications|only|others|send|sending|that|the|there|this|too|you|your) )./;

export function sentence(notice: string): string {
  const text = notice.replace(FIRST_WORD, (letter) => letter.toUpperCase());
  // Add no full stop after a URL or a command, because a user might copy it as part of the URL or command.
  return /[.!?…]$|\/\S*$/.test(text) || COMMAND.test(text) ? text : `${text}.`;
}
