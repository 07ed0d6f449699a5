import fc from 'fast-check';
import { textOfCards } from '../../../../src/chat/values/cards';
import { findMentions } from '../../../../src/chat/values/mentions';
import { refuseText } from '../../../../src/chat/values/text';
import { folded } from '../../../../src/client/text/folding';
import { HttpError } from '../../../../src/gateway/http/error';
import { readForm, readWebhook } from '../../../../src/gateway/webhooks/parse';
import requests from './requests.json';
import { allOf } from './steps';

const FORM = 'application/x-www-form-urlencoded';
const JSON_TYPE = 'application/json';
const CUT = '\n[the rest was left out]';

/** Parses a webhook request. @returns the text of its message or of its alert cards, or the error for the sender */
function outcomeOf(...request: Parameters<typeof readWebhook>): string | HttpError {
  try {
    const { text, reports } = readWebhook(...request) ?? {};
    return reports
      ? allOf(reports)
          .map(({ card = {} }) => textOfCards([card]))
          .join('\n')
      : (text as string);
  } catch (error) {
    if (error instanceof HttpError) return error;
    throw error;
  }
}

function read(body: string | Buffer, type = FORM, maxBytes = 65_536) {
  const result = outcomeOf(Buffer.from(body), type, maxBytes);
  return typeof result === 'string' ? { text: result } : { problem: `${result.code}: ${result.message}` };
}

const GIT = 'http://git.example.org/ann';
const FIRING = '[FIRING:1] DiskFull (db1.example.org:9100 page)';
const BACKUP = ['Backup done', '412 files & 2 <warnings>'];
/** The expected message lines for each recorded request. */
const LINES: Readonly<Record<string, readonly string[]>> = {
  'alertmanager-discord': [
    `✗ ${FIRING}`,
    'Alerts Firing:',
    'Labels:',
    ' - alertname = DiskFull',
    ' - instance = db1.example.org:9100',
    ' - severity = page',
    'Annotations:',
    ' - description = Only 3 GB left on <root> & falling',
    ' - summary = Disk of db1 is 97% full',
    'Source: http://prom.example.org/graph',
  ],
  'alertmanager-slack': [`✗ ${FIRING} (http://alerts.example.org:9093/#/alerts?receiver=slack-ok)`],
  'alertmanager-webhook': [
    'Disk of db1 is 97% full',
    'Only 3 GB left on <root> & falling',
    'instance: db1.example.org:9100',
    'severity: page',
    'Source (http://prom.example.org/graph)',
    `Silence (http://alerts.example.org:9093/#/silences/new?filter=${encodeURIComponent('{alertname="DiskFull",instance="db1.example.org:9100",severity="page"}')})`,
    'DiskFull',
  ],
  'apprise-json': BACKUP,
  'apprise-mattermost': BACKUP,
  'gitea-discord-push': [
    `✓ [ann/tools:main] 1 new commit (${GIT}/tools/commit/0bd2321ee326577f899de8b422b83f43dac3172e)`,
    `[0bd2321](${GIT}/tools/commit/0bd2321ee326577f899de8b422b83f43dac3172e) Add b - ann`,
    'ann',
  ],
  'gitea-slack-issue': [
    `[ann/tools (${GIT}/tools)] Issue opened: #1 Crash when a > b (${GIT}/tools/issues/1) by ann (${GIT})`,
    `⚠\n#1 Crash when a > b (${GIT}/tools/issues/1)`,
    'Steps:',
    '1. run',
  ],
  'gitea-slack-push': [
    `[ann/tools (${GIT}/tools):main (${GIT}/tools/src/branch/main)] 1 new commit (${GIT}/tools/compare/0155c1c38ebea9a4fdffda58daee643faca66ef4...ea377260b47bf7d3deaa6495356a73accdc5a509) pushed by ann`,
    `${GIT}/tools`,
    `ea37726 (${GIT}/tools/commit/ea377260b47bf7d3deaa6495356a73accdc5a509): Fix <b> & the parser - ann`,
  ],
  'shoutrrr-generic-json': ['Watchtower', 'Updated 2 containers'],
  'shoutrrr-generic': ['Updated 2 containers'],
  'slack-messenger-ruby': ['Pipeline #7 (https://ci.example.org/7) passed & done'],
  'slack-sdk': ['Build 41 (https://ci.example.org/41) **passed**', 'main · 3 min'],
  'slack-webhook-js': ['Deploy of release 7 (https://ci.example.org/7) done 🎉', '✓ Host: web1'],
};

test.each(requests)('a webhook from $sender is parsed with any Content-Type', ({ sender, contentType, body }) => {
  for (const type of [contentType, FORM, JSON_TYPE, ''])
    expect(read(body, type)).toEqual({ text: LINES[sender]?.join('\n') });
});

test.each(requests)("a webhook from $sender is parsed even with a code host's headers", ({ sender, body }) => {
  for (const host of ['gitea', 'gitlab'] as const)
    expect(outcomeOf(Buffer.from(body), JSON_TYPE, 65_536, { event: { host, name: 'push' } })).toBe(
      LINES[sender]?.join('\n'),
    );
});

test('a long JSON body in an unknown format is posted with its most informative fields first, followed by all of its fields', () => {
  const counters = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`n${at}`, at]));
  const check = { url: 'https://up.example.org/7', status: 'down', title: 'Ask @channel', log: '````\n@here' };
  const { text = '' } = read(JSON.stringify({ ...counters, check, eventType: 'outage' }));
  expect(folded(text)?.start.split('\n', 6)).toEqual([
    '- eventType: outage',
    '- check.title: Ask `@channel`',
    '- check.status: down',
    `- check.url: ${check.url}`,
    '- n0: 0',
    '```',
  ]);
  for (const [name, value] of Object.entries(counters)) expect(text).toContain(`\n${name}: ${value}\n`);
  expect(findMentions(text, () => 1).mentions).toEqual([]);
});

test('a body that is one long JSON string is posted as text', () => {
  const text = `${'line\n'.repeat(20)}end`;
  expect(read(JSON.stringify(text), JSON_TYPE)).toEqual({ text });
});

test.each([
  'backup done',
  'a=b & 100% + more',
  '[ERROR] x',
  '[1] done',
  '{web1} is *up* :tada: &amp;',
  'payload=3 kB',
  'payload=[1] done',
  'load=1+2%',
  'level=error message=full',
  '1.50',
  '  PID CMD\n\n    1 init',
])('the plain-text webhook body %j is posted unchanged, even if labelled as JSON or a form', (text) => {
  for (const type of [FORM, JSON_TYPE]) expect(read(text, type)).toEqual({ text });
});

test.each([
  ['ANSI colours', '\ufeff\n\u001b[31mred\u001b[0m\u0000\r\n50%\r100%\n', 'red\n50%\n100%'],
  ['ANSI colours in JSON', '{"text":"\\u001b[1ma\\ud800"}', 'a\ufffd'],
  ['a form that is not encoded', 'payload={"text": "a & 100% + b"}', 'a & 100% + b'],
  ['a form with more fields', 'a=b&payload=%7B%22text%22:%22a+%26+b%22%7D&c=d', 'a & b'],
  ['a JSON string', '"a\\nb"', 'a\nb'],
  [
    "Discord's times",
    '{"content":"<t:1800000007:T> `<t:1>`","embeds":[{"fields":[{"name":"Since","value":"<t:1800000000>"}]}]}',
    '2027-01-15 08:00:07 UTC `<t:1>`\nSince: 2027-01-15 08:00 UTC',
  ],
  ["Mattermost's Markdown", '{"text":"**a** [b](https://b.org)","channel":"c"}', '**a** [b](https://b.org)'],
  [
    'all parts of an embed',
    '{"content":"a","embeds":[{"fields":[{"name":"b","value":0}],"image":{"url":"http://c"},"footer":{"text":"d"}}]}',
    'a\n[image] http://c\nb: 0\nd',
  ],
  ['fields beside a message', '{"host":"db1","message":"full","type":"failure"}', '✗ full\nhost: db1'],
  ['a known field of another shape', '{"message":{"id":7}}', 'message:\n  id: 7'],
  [
    'unknown JSON',
    '{"username":"ann","ok":false,"none":null,"jobs":[{"id":1,"log":"a\\nb"},"c"],"__proto__":1}',
    'username: ann\nok: false\njobs:\n  - id: 1\n    log:\n      a\n      b\n  - c\n__proto__: 1',
  ],
])('the message text is extracted from a webhook body with %s', (_, body, text) => {
  expect(read(body, JSON_TYPE)).toEqual({ text });
});

test.each([
  ['text=disk+is+at+99%25', FORM, 'disk is at 99%'],
  ['title=db1&message=Gr%C3%BC%C3%9Fe&token=secret', FORM, 'db1\nGrüße'],
  ['text=C++ is at 99% & rising&channel=ops', FORM, 'C++ is at 99% & rising'],
  ['From=%2B49&Body=hi+there', FORM, 'From: +49\nBody: hi there'],
  ['payload_json=%7B%22content%22:%22a%22%7D', FORM, 'a'],
  ['text=Gr%FC%DFe', `${FORM}; charset=ISO-8859-1`, 'Grüße'],
  ['text=a', 'text/plain', 'text=a'],
  ['[1,2', FORM, '[1,2'],
  ['Grüße', 'text/plain; charset=US-ASCII', 'Grüße'],
  [Buffer.from('Gr\xfc\xdfe \x80', 'latin1'), 'text/plain; charset="windows-1252"', 'Grüße €'],
  [Buffer.from('\ufeff{"text":"Grüße"}', 'utf16le'), JSON_TYPE, 'Grüße'],
  ['{"text":"a"}', 'text/html', 'a'],
  ['{"text":"a","replace_original":true,"delete_original":false,"enforce_nonce":false}', FORM, 'a'],
  ['{"text":"a","priority":{"priority":"urgent"}}', FORM, 'a'],
  ['{"message":"a","priority":5}', FORM, 'a\npriority: 5'],
])('the message text is extracted from the webhook body %j with the Content-Type %s', (body, type, text) => {
  expect(read(body, type)).toEqual({ text });
});

test.each([
  [Buffer.of(0xff, 0xd8, 0xff, 0xe0), FORM, 'bad-request'],
  [Buffer.from('{"text":"a"}', 'utf16le'), JSON_TYPE, 'bad-request'],
  ['text=Gr%FC%DFe', FORM, 'bad-request'],
  ['[1,2', JSON_TYPE, 'bad-request'],
  ['[[1],[2]', JSON_TYPE, 'bad-request'],
  ['["a" "b"]', JSON_TYPE, 'bad-request'],
  ['payload=%5B1', FORM, 'bad-request'],
  ['a=b&'.repeat(1001), FORM, 'bad-request'],
  ['a', 'text/plain; charset=klingon', 'unsupported-type'],
  ['<alert>full</alert>', 'application/xml', 'unsupported-type'],
  ['--x\r\n\r\na\r\n--x--', 'multipart/mixed; boundary=x', 'unsupported-type'],
  ['--x\r\nContent-Disposition: form-data; name="text"\r\n\r\na\r\n--x--\r\n', JSON_TYPE, 'unsupported-type'],
])('a malformed or unsupported webhook body is refused (case %#)', (body, type, code) => {
  expect(read(body, type)).toEqual({ problem: expect.stringContaining(code) });
});

test('a webhook form with files may have no text, and its attachment metadata is not posted', () => {
  expect(readForm({}, true, 64).text).toBe('');
  expect(readForm({ payload_json: '{"content":"a","attachments":[{"id":0,"filename":"b"}]}' }, true, 64).text).toBe(
    'a',
  );
});

test.each(['', ' \r\n', '\u001b[0m', '{}', '[]', '{"text":" ","username":"a"}', '{"content":"","embeds":[]}'])(
  'the webhook body %j is parsed as a message with an empty text',
  (body) => expect(read(body)).toEqual({ text: '' }),
);

test.each(['{', '{"text":"a', '{"text":"a\nb"}', "{'text':'a'}", '[{"a"', 'payload=%7B%22text', '{text: a}'])(
  'the webhook body %j is refused as malformed JSON',
  (body) => expect(read(body, JSON_TYPE)).toEqual({ problem: expect.stringContaining('like JSON') }),
);

test('an overlong webhook text is truncated at a character boundary, with a note that it was truncated', () => {
  expect(read('a'.repeat(64), FORM, 64)).toEqual({ text: 'a'.repeat(64) });
  expect(read(`a${'😀'.repeat(16)}`, FORM, 64)).toEqual({ text: `a${'😀'.repeat(9)}${CUT}` });
});

const many = (count: number, item: unknown) => Array<unknown>(count).fill(item);

// Without the parser's limits, these bodies would take minutes, overflow the stack, or exceed the maximum string length.
test.each<[string, () => string]>([
  ['deeply nested lists', () => `{"text":"a","b":${'['.repeat(100_000)}${']'.repeat(100_000)}}`],
  ['its text after a huge field', () => JSON.stringify({ b: many(100_000, [1]), text: 'a' })],
  [
    'a long name in many mentions',
    () => JSON.stringify({ text: `a<@b|${'c'.repeat(60_000)}>${'<@b>'.repeat(99_999)}` }),
  ],
  [
    'many attachments beside many words',
    () => JSON.stringify({ text: 'a '.repeat(50_000), attachments: many(40_000, { fallback: 'b' }) }),
  ],
])('an oversized webhook body with %s is truncated, with a note that it was truncated', (_, body) => {
  expect(read(body())).toEqual({ text: expect.stringMatching(/^a.*\n\[the rest was left out\]$/s) });
});

test('any webhook body gives either a valid message or an error', async () => {
  const key = fc.constantFrom(
    ...['title', 'message', 'text', 'blocks', 'attachments', 'content', 'embeds', 'alerts'],
    ...['labels', 'annotations', 'status', 'fields', 'elements', 'toString', '__proto__'],
  );
  const words = fc.string({
    unit: fc.constantFrom(...'a😀 \n\r\t\u0000\u001b\u009b[]{}"<>*`:', '\ud83d'),
    size: 'medium',
  });
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 4 },
      words,
      fc.jsonValue({ maxDepth: 1 }),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(key, tie('value'), { maxKeys: 4 }),
    ),
  }));
  const json = fc.dictionary(key, value).map((one) => JSON.stringify(one));
  const form = json.map((payload) => String(new URLSearchParams({ payload })));
  const body = fc.oneof(
    fc.uint8Array(),
    fc.oneof(words, json, form).map((text) => Buffer.from(text)),
  );
  await fc.assert(
    fc.property(body, fc.constantFrom(FORM, JSON_TYPE), fc.integer({ min: 64, max: 200 }), (bytes, type, textBytes) => {
      const result = outcomeOf(bytes, type, textBytes);
      if (typeof result === 'string' && result !== '') expect(refuseText(result, { textBytes })).toBeUndefined();
    }),
    { numRuns: 300 },
  );
});

test.each([
  ['{"text":"down","urgent":true}', 'urgent', 'down'],
  ['text=down&urgent=true', 'urgent', 'down'],
  ['{"text":"down","urgent":false}', 'message', 'down'],
  ['{"text":"down","urgent":"very"}', 'message', 'down\nurgent: very'],
  ['{"ticket":7,"urgent":true}', 'message', 'ticket: 7\nurgent: true'],
])(
  'a webhook message is urgent only if the body has a text and `urgent` is true (body: %s, message kind: %s)',
  (body, kind, text) => {
    expect(readWebhook(Buffer.from(body), 'application/x-www-form-urlencoded', 64)).toEqual({ kind, text });
  },
);

test('an urgent form with files is refused, because a message with a file cannot page anybody', () => {
  expect(() => readForm({ text: 'down', urgent: 'true' }, true, 64)).toThrow(/cannot have files/);
});
