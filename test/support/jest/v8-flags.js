/**
 * V8 options for code that runs only for seconds, as a test file and its servers do. By default V8 spends up to a third of their
 * processor time on optimizing. With these options it optimizes later, and inlines less.
 */
'use strict';
// Node versions after 20 refuse `--interrupt-budget`.
const isNode20 = process.versions.node.startsWith('20.');

module.exports = isNode20 ? ['--interrupt-budget=500000', '--max-inlined-bytecode-size-cumulative=200'] : [];
