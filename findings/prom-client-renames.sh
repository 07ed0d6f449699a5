#!/bin/sh
# Guess: reading a registry of prom-client changes nothing, so one program can serve both Prometheus' text and OpenMetrics.
# So instead: the first scrape in OpenMetrics cuts "_total" off the name of each counter for good. Whoever reads the text form
# afterwards gets a series of another name. Serve one of the two forms only.
# Seen with prom-client 15.1.3:
#   text: posts_total 1
#   OpenMetrics: posts_total 1
#   text again: posts 1
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2
npm install --prefix . --no-audit --no-fund prom-client@15.1.3 >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the packages"; exit 2; }

cat >scrape.mjs <<'END'
import { Counter, Registry } from 'prom-client';
const text = new Registry();
const open = new Registry(Registry.OPENMETRICS_CONTENT_TYPE);
new Counter({ name: 'posts_total', help: 'Posts', registers: [text] }).inc();
open.registerMetric(text.getSingleMetric('posts_total'));
for (const [name, registry] of [['text', text], ['OpenMetrics', open], ['text again', text]]) {
  console.log(`${name}: ${(await registry.metrics()).match(/^posts.*/m)}`);
}
END
seen=$(node scrape.mjs) || exit 2
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
