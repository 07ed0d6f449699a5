/**
 * Syntax highlighting for code blocks. Some grammars take very long on hostile text, and a regular expression can be stopped only by
 * ending its thread. So a worker highlights one block at a time, and a block stays plain if that exceeds `LIMIT_MS`.
 */

import { useEffect, useState } from 'preact/hooks';
import type { CodePart } from '../../client/text/syntax';
import { setBounded } from '../../lib/bounded-map';

const LIMIT_MS = 500;
/** The pause after highlighting a block is this many times as long as the work took, which limits the CPU usage. */
const REST_FACTOR = 4;
const MAX_KNOWN_BLOCKS = 500;

/** The highlighted blocks, by language and text. The value is undefined for a block that could not be highlighted. */
const known = new Map<string, readonly CodePart[] | undefined>();
let worker: Worker | undefined;
let queue = Promise.resolve();

export function Highlighted({ text, language }: { text: string; language: string }) {
  const key = `${language}\n${text}`;
  const [, setFinishedKey] = useState('');
  useEffect(() => {
    let isShown = true;
    queue = queue.then(async () => {
      if (!isShown) return;
      const workMs = known.has(key) ? 0 : await highlight(key, text, language);
      setFinishedKey(key);
      if (workMs > 0) await new Promise((resolve) => setTimeout(resolve, REST_FACTOR * workMs));
    });
    return () => {
      isShown = false;
    };
  }, [key, text, language]);
  return known.get(key)?.map((part) => <span class={part.kind}>{part.text}</span>) ?? text;
}

/** Highlights a block in the worker and stores the result in `known`. Returns how many milliseconds that took. */
function highlight(key: string, text: string, language: string): Promise<number> {
  worker ??= new Worker('syntax-worker.js');
  const running = worker;
  return new Promise((resolve) => {
    let beganMs = performance.now();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const finish = (parts?: readonly CodePart[]) => {
      clearTimeout(timer);
      setBounded(known, key, parts, MAX_KNOWN_BLOCKS);
      resolve(Math.min(performance.now() - beganMs, LIMIT_MS));
    };
    const giveUp = () => {
      running.terminate();
      worker = undefined;
      finish();
    };
    running.onerror = giveUp;
    running.onmessage = ({ data }) => {
      if (data !== 'began') return finish(data);
      beganMs = performance.now();
      timer = setTimeout(giveUp, LIMIT_MS);
    };
    running.postMessage({ text, language });
  });
}
