/**
 * The servers and the model word their notices for terminals: in lower case, and often with advice on which command to type. Such
 * advice comes after a semicolon or a colon, or in brackets. This makes a sentence of them for people who have buttons. Pure.
 */

const COMMAND = /(^|\s)\/[a-z]|\bsynod [a-z]/;
/** Other notices may begin with a nick or a name, whose letters stay as they are. */
const FIRST_WORD =
  /^(?=(a|an|allow|ask|in|join|new|no|nobody|not|nothing|notifications|only|others|send|sending|that|the|there|this|too|you|your) )./;

/** @param withCommands whether to keep the advice on commands */
export function sentence(notice: string, withCommands = false): string {
  const text = (withCommands ? notice : withoutCommands(notice)).replace(FIRST_WORD, (letter) => letter.toUpperCase());
  // A full stop would become part of an address or of what is to be typed.
  return /[.!?…]$|\/\S*$/.test(text) || COMMAND.test(text) ? text : `${text}.`;
}

function withoutCommands(notice: string): string {
  const [what = '', ...advice] = notice.replace(/ \(\/[a-z ]+\)/g, '').split('; ');
  return [what.replace(/: \/[a-z].*/, ''), ...advice.filter((one) => !COMMAND.test(one))].join('; ');
}
