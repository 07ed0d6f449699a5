/**
 * Turns a notice into a sentence for the web app. The servers and the model word notices for terminals: in lower case, and often
 * with a hint about a command to type. That hint, after a semicolon or a colon or in parentheses, is removed. Pure functions.
 */

const COMMAND = /(^|\s)\/[a-z]|\bsynod [a-z]/;
/** The first words that get capitalized. Any other first word may be a nick or a room name, whose case must be kept. */
const FIRST_WORD =
  /^(?=(a|an|allow|ask|cannot|could|each|in|join|new|no|nobody|not|nothing|notifications|only|others|send|sending|that|the|there|this|too|you|your) )./;

/** @param withCommands whether to keep the hints about commands */
export function sentence(notice: string, withCommands = false): string {
  const text = (withCommands ? notice : withoutCommands(notice)).replace(FIRST_WORD, (letter) => letter.toUpperCase());
  // Add no full stop after a URL or a command, because a user might copy it as part of the URL or command.
  return /[.!?…]$|\/\S*$/.test(text) || COMMAND.test(text) ? text : `${text}.`;
}

function withoutCommands(notice: string): string {
  const [what = '', ...advice] = notice.replace(/ \(\/[a-z ]+\)/g, '').split('; ');
  return [what.replace(/: \/[a-z].*/, ''), ...advice.filter((one) => !COMMAND.test(one))].join('; ');
}
