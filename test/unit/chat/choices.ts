/** Lets each step of a property make its choices from one number, so that a failing run can shrink. */

/** Chooses one of some items. */
export type Pick = <Item>(items: readonly Item[]) => Item;

export function pickFrom(number: number): Pick {
  let left = number;
  return (items) => {
    const chosen = items[left % items.length];
    left = Math.floor(left / (items.length || 1));
    return chosen as (typeof items)[number];
  };
}
