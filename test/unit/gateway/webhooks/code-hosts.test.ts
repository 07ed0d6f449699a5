import assert from 'node:assert/strict';
import fc from 'fast-check';
import { findMentions } from '../../../../src/chat/values/mentions';
import { refuseText } from '../../../../src/chat/values/text';
import { linksIn } from '../../../../src/client/text/links';
import { type Block, blocksOf, type Span } from '../../../../src/client/text/markdown';
import { readWebhook, senderOf } from '../../../../src/gateway/webhooks/parse';

const HOME = 'https://git.example.org/acme/shop';
const url = `${HOME}/page`;
const NONE = '0'.repeat(40);

type Request = { readonly headers: Record<string, string>; readonly body: object };

const github = (name: string, fields: object, headers = {}): Request => ({
  headers: { 'x-github-event': name, ...headers },
  body: { repository: { full_name: 'acme/shop', html_url: HOME }, sender: { login: 'ann' }, ...fields },
});
const gitea = (name: string, fields: object) => github(name, fields, { 'x-gitea-event': name });
const gitlab = (object_kind: string, attributes: object, fields = {}, name = 'Some Hook'): Request => ({
  headers: { 'x-gitlab-event': name },
  body: {
    object_kind,
    project: { path_with_namespace: 'acme/shop', web_url: HOME },
    user: { username: 'ann' },
    object_attributes: { iid: 7, title: 'Tax', url, ...attributes },
    ...fields,
  },
});

function read({ headers, body }: Request, maxBytes = 65_536) {
  return readWebhook(Buffer.from(JSON.stringify(body)), 'application/json', maxBytes, senderOf(headers))?.text;
}

const commits = Array.from({ length: 300 }, (_, at) => ({ id: `c${at + 1}`, message: `Step ${at + 1}\n\nWhy` }));
const push = { ref: 'refs/heads/main', before: 'c0', after: 'c300', compare: url, compare_url: url };
const PUSHED = 'ann pushed 300 commits to main\n- c300 Step 300\n- c299 Step 299\n- c298 Step 298';
const issue = { number: 7, title: 'Tax', html_url: url };
const pull = (action: string, more = {}) => ({ action, pull_request: { ...issue, ...more } });
const comment = {
  body: '<!-- id -->\n> Why?\n\n**Because** of\n[this](https://example.net)',
  commit_id: 'abc',
  html_url: url,
};
const release = { tag_name: 'v1', name: 'First', html_url: url };
const run = { name: 'CI', conclusion: 'failure', head_branch: 'main', head_sha: 'abc', html_url: url };
const completed = (name: string, more = {}) => github(name, { action: 'completed', [name]: { ...run, ...more } });
const status = { state: 'error', context: 'lint', sha: 'abc', target_url: url };

const POSTED: readonly (readonly [string, Request, string?])[] = [
  [PUSHED, github('push', { ...push, commits })],
  [PUSHED, gitea('push', { ...push, commits: commits.slice(-5).reverse(), total_commits: 300 })],
  [
    PUSHED,
    gitlab('push', {}, { ...push, message: null, commits: commits.slice(-20), total_commits_count: 300 }),
    `${HOME}/-/compare/c0...c300`,
  ],
  [
    'ann pushed new branch main',
    gitea('push', { ...push, before: NONE, compare_url: 'https://git.example.org/' }),
    HOME,
  ],
  ['ann force-pushed main', github('push', { ...push, forced: true })],
  ['ann pushed new branch main', github('push', { ...push, before: NONE })],
  ['ann deleted branch main', github('push', { ...push, after: NONE }), HOME],
  ['ann deleted branch old_one', gitea('delete', { ref: 'old_one', ref_type: 'branch' }), HOME],
  ['ann pushed tag v#1', gitlab('tag_push', {}, { ...push, ref: 'refs/tags/v#1' }), `${HOME}/-/tags/v%231`],
  ['ann opened issue #7: Tax', github('issues', { action: 'opened', issue })],
  ['ann reopened issue #7: Tax', gitlab('issue', { action: 'reopen' })],
  ['ann closed pull request #7: Tax', github('pull_request', pull('closed'))],
  ['✓ ann merged pull request #7: Tax', github('pull_request', pull('closed', { merged: true }))],
  [
    'ann opened pull request #7: Use `a b`, `@c/d`',
    github('pull_request', pull('opened', { title: 'Use `a b`, @c/d' })),
  ],
  ['✓ ann merged merge request !7: Tax', gitlab('merge_request', { action: 'merge' })],
  [
    'ann asked for a review of merge request !7: Tax',
    gitlab('merge_request', { action: 'update' }, { changes: { draft: { previous: true } } }),
  ],
  [
    '✓ ann approved pull request #7: Tax',
    github('pull_request_review', { ...pull('submitted'), review: { state: 'approved' } }),
  ],
  [
    '⚠ ann requested changes to pull request #7: Tax\n> No',
    gitea('pull_request_rejected', { ...pull('reviewed'), review: { content: 'No' } }),
  ],
  ['ann commented on issue #7: Tax\n> Because of this', github('issue_comment', { action: 'created', issue, comment })],
  ['ann commented on commit abc\n> Because of this', github('commit_comment', { action: 'created', comment })],
  [
    'ann commented on merge request !8: VAT\n> Yes',
    gitlab('note', { note: 'Yes' }, { merge_request: { iid: 8, title: 'VAT' } }),
  ],
  ['Release v1 was published: First', github('release', { action: 'published', release })],
  ['Release v1 was published', gitlab('release', {}, { action: 'create', tag: 'v1', name: 'v1', url })],
  ['✗ CI failed on main', completed('workflow_run')],
  ['✗ Robo failed on main', completed('check_suite', { app: { name: 'Robo' } }), `${HOME}/commit/abc/checks`],
  ['✗ lint failed on abc', gitea('status', status)],
  ['✗ Pipeline #3 failed on main', gitlab('pipeline', { id: 3, ref: 'main', status: 'failed' })],
];

test.each(POSTED.map(([text, request, link = url]) => ({ text, request, link })))(
  'a webhook event from a code host such as GitHub, sent as JSON or as a form, is posted as the message $text',
  ({ text, request, link }) => {
    expect(read(request)).toBe(
      text.replace(/^([✗⚠✓] )?(.*)/, (_, sign = '', title) => `${sign}[acme/shop] ${title} (${link})`),
    );
    const form = Buffer.from(String(new URLSearchParams({ payload: JSON.stringify(request.body) })));
    expect(readWebhook(form, 'application/x-www-form-urlencoded', 65_536, senderOf(request.headers))?.text).toBe(
      read(request),
    );
  },
);

test.each(
  Object.entries({
    'other events': [
      github('ping', {}),
      github('star', { action: 'created' }),
      gitlab('wiki_page', { action: 'create' }),
    ],
    'minor actions': [
      github('pull_request', pull('labeled')),
      github('pull_request', pull('synchronize')),
      github('issue_comment', { action: 'edited', issue, comment }),
      gitlab('merge_request', { action: 'update' }),
      gitlab('note', { action: 'update' }),
      gitlab('note', { system: true }),
    ],
    'builds that did not fail': [
      completed('workflow_run', { conclusion: 'cancelled' }),
      github('status', { ...status, state: 'pending' }),
      gitlab('pipeline', { status: 'success' }),
    ],
    'events that repeat another': [
      github('create', push),
      github('delete', push),
      gitea('push', { ...push, after: NONE }),
      github('release', { action: 'created', release }),
      github('release', { action: 'released', release }),
      github('pull_request_review', { ...pull('submitted'), review: { state: 'commented', body: null } }),
      completed('workflow_job'),
      completed('check_run'),
      completed('check_suite', { app: { slug: 'github-actions' } }),
      gitea('status', { ...status, target_url: '/acme/shop/actions/runs/1/jobs/0' }),
      gitlab('build', {}, { build_status: 'failed' }),
    ],
    'drafts of releases and confidential events': [
      gitea('release', { action: 'published', release: { ...release, draft: true } }),
      gitlab('issue', { action: 'open', confidential: true }),
      gitlab('note', {}, { issue: { confidential: true } }),
      gitlab('note', { internal: true }),
      gitlab('note', {}, {}, 'Confidential Note Hook'),
    ],
  }),
)("a code host's webhook posts nothing for this group of events: %s", (_, requests) => {
  expect(requests.flatMap((request) => read(request) ?? [])).toEqual([]);
});

/** Generates events that would be posted, with arbitrary values in all fields whose names match `names`. */
function altered(names: RegExp, value: fc.Arbitrary<unknown>) {
  return fc
    .tuple(fc.constantFrom(...POSTED), fc.array(value, { minLength: 5 }))
    .map(([[, { headers, body }], values]) => {
      let at = 0;
      return {
        headers,
        body: JSON.parse(JSON.stringify(body), (key, old) => (names.test(key) ? values[at++ % values.length] : old)),
      };
    });
}

test("text in a code host's webhook event cannot inject mentions, links or formatting", async () => {
  const unit = fc.constantFrom(
    ...'a  \n`*_\\[]()>:\u202e\u001b',
    '```',
    '~~',
    '@here',
    '＠bob',
    '](',
    'https://example.net',
    'www.example.net',
    'x'.repeat(70),
  );
  const requests = altered(
    /^(?:title|body|note|content|message|name|login|ref|tag|tag_name|head_branch|context)$/,
    fc.string({ unit }),
  );
  const spansOf = (block: Block): readonly Span[] =>
    'blocks' in block ? block.blocks.flatMap(spansOf) : block.type === 'text' ? block.spans : [];
  await fc.assert(
    fc.property(requests, fc.integer({ min: 64, max: 120 }), (request, textBytes) => {
      const text = read(request) ?? '';
      const cut = read(request, textBytes) ?? '';
      for (const one of [text, cut]) assert.deepEqual(findMentions(one, () => 1).mentions, []);
      expect(refuseText(cut, { textBytes })).toBeUndefined();
      expect(text.split('\n').length).toBeLessThanOrEqual(4);
      const spans = blocksOf(text).flatMap(spansOf);
      expect(spans.filter((one) => (one.href && one.text) || one.italic || one.strike || one.bold)).toEqual([]);
      expect(spans.flatMap((one) => (one.code ? [] : (one.href ?? linksIn(one.text))))).toEqual([
        expect.stringContaining(HOME),
      ]);
    }),
    { numRuns: 500 },
  );
});

test("a code host's event with fields of the wrong type gives a valid message or none", async () => {
  const names = fc.constantFrom(
    /^(?:commits|issue|pull_request|review|comment|release|project|sender)$/,
    /url|id|total|ref|state/,
  );
  const value = fc.oneof(fc.jsonValue({ maxDepth: 1 }), fc.constant({ toString: 1 }));
  await fc.assert(
    fc.property(
      names.chain((one) => altered(one, value)),
      (request) => {
        expect(refuseText(read(request) ?? 'none', { textBytes: 65_536 })).toBeUndefined();
      },
    ),
  );
});

test("a code host's event over 1 MiB is refused if it has too many JSON values to be parsed quickly", () => {
  const pushOf = (files: number) => github('push', { ...push, commits, added: Array(files).fill('a.txt') });
  expect(read(pushOf(290_000))).toContain('pushed 300 commits');
  expect(() => read(pushOf(300_001))).toThrow('more than 300000 values');
});
