/**
 * Protects the user of a list whose rows move by themselves: a click meant for one row must not act on another that has just
 * taken its place, and the keyboard focus must survive. Each row is an element with a `data-key`.
 */

import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { systemClock } from '../../lib/machine';

/** For this long after a row has moved, a click on it is taken to be meant for the row that was there before. */
const REACTION_MS = 700;
/** A row that has moved by less than this still has its buttons under the pointer. CSS pixels. */
const STILL_PX = 12;

interface Place {
  readonly top: number;
  readonly movedAt: number;
}

/** Returns the ref for the list's element, and a test for whether a click came too soon after its row moved. */
export function useSteadyList() {
  const list = useRef<HTMLUListElement>(null);
  const places = useRef<ReadonlyMap<Element, Place>>(undefined);
  const rows = () => [...(list.current?.querySelectorAll('[data-key]') ?? [])];
  const measure = (isUsersDoing: boolean) => {
    const measured = rows().map((row) => {
      const { top } = row.getBoundingClientRect();
      const before = places.current?.get(row);
      const isStill = isUsersDoing || (before && Math.abs(top - before.top) < STILL_PX);
      return [row, { top, movedAt: isStill ? (before?.movedAt ?? -Infinity) : systemClock.monotonicMs() }] as const;
    });
    places.current = new Map(measured);
  };
  useEffect(() => {
    const onScroll = () => measure(true);
    addEventListener('scroll', onScroll, { capture: true, passive: true });
    return () => removeEventListener('scroll', onScroll, { capture: true });
  }, []);

  // This runs before the list is redrawn, and the effect after it.
  const focused = document.activeElement as HTMLElement;
  const focusedRow = rows().findIndex((row) => row.contains(focused));
  useLayoutEffect(() => {
    measure(places.current === undefined);
    if (focusedRow < 0 || document.activeElement !== document.body) return;
    // If the focused button is gone, go to the title of the row that is now in its place, where Enter changes nothing.
    const successor = (rows()[focusedRow] ?? rows().at(-1))?.querySelector('button');
    (focused.isConnected ? focused : successor)?.focus({ preventScroll: true });
  });

  // A key press has a `detail` of 0. It is always safe, because the focus moves with its row.
  const isTooSoon = ({ detail, target }: MouseEvent) => {
    const place = places.current?.get((target as Element).closest('[data-key]') as Element);
    return detail > 1 || (detail === 1 && systemClock.monotonicMs() - (place?.movedAt ?? -Infinity) < REACTION_MS);
  };
  return { list, isTooSoon };
}
