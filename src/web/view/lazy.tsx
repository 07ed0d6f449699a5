import type { ComponentChildren, ComponentType } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

const preloads: (() => Promise<unknown>)[] = [];

/** Loads the components that must open without a delay, because the user types into them or uses them often. */
export function preload(): void {
  for (const load of preloads.splice(0)) load().catch(() => {});
}

/** Wraps a component whose code is loaded when it is first rendered. `fallback` is shown until then, and if loading fails. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>, when?: 'preloaded') {
  let Loaded: ComponentType<Props> | undefined;
  if (when) preloads.push(async () => (Loaded = await load()));
  return (props: Props & { fallback?: ComponentChildren }) => {
    const [status, setStatus] = useState('Loading…');
    useLayoutEffect(() => {
      if (Loaded) return;
      load().then(
        (component) => {
          Loaded = component;
          setStatus('');
        },
        () => setStatus('Could not load this view. Check your connection and reload the page.'),
      );
    }, []);
    return Loaded ? <Loaded {...props} /> : (props.fallback ?? <p class="empty">{status}</p>);
  };
}
