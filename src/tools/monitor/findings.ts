/** The results of checks, and how `synod status` and `synod doctor` print them. */

/** The possible results of a check, from the least to the most severe. */
export const LEVELS = ['ok', 'warning', 'problem'] as const;

export interface Verdict {
  readonly level: (typeof LEVELS)[number];
  readonly text: string;
  /** What the operator should do. */
  readonly advice?: string;
}

export type Finding = Verdict & { readonly subject: string };

export function ok(text: string): Verdict {
  return { level: 'ok', text };
}

export function warning(text: string, advice: string): Verdict {
  return { level: 'warning', text, advice };
}

export function problem(text: string, advice?: string): Verdict {
  return { level: 'problem', text, ...(advice && { advice }) };
}

export function fails({ level }: Verdict): boolean {
  return level !== 'ok';
}

/** Formats findings as lines for a terminal. Advice that consecutive findings share is printed only once. */
export function showFindings(findings: readonly Finding[]): readonly string[] {
  return findings.flatMap(({ level, subject, text, advice }, at) => {
    const head = `${level.padEnd(9)}${subject.padEnd(11)}`;
    const isShown = advice && advice !== findings[at + 1]?.advice;
    return [`${head}${text}`, ...(isShown ? [`${' '.repeat(head.length)}→ ${advice}`] : [])];
  });
}
