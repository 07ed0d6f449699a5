/** Tests what a gateway sends to a real SMTP server, and how it classifies the server's replies. */
import { checkConfig } from '../../../../src/config/load';
import { Smtp } from '../../../../src/gateway/channels/mail/smtp';
import { MailSink, type SinkOptions } from '../../../support/harness/mail-sink';
import { closeAll, closedLater } from '../../../support/harness/programs';

afterEach(closeAll);

const MAIL = { to: 'bob@example.org', subject: 'Urgent', text: 'wake up\n', id: '1.2', thread: '1' };
const PASSWORD = 'hunter2';

const gatewayRefusal = (code: number) => ({
  result: 'unavailable',
  detail: expect.stringContaining(`${code}`),
  isGatewayRefused: true,
});

async function connected(options: SinkOptions = {}, password = PASSWORD, host = '127.0.0.1') {
  const sink = closedLater(await MailSink.start(options));
  const url = `smtp://${options.password ? 'chat@' : ''}${host}:${sink.port}`;
  return { sink, smtp: new Smtp({ ...sink.config, url, readPassword: () => password }) };
}

test('a mail has Message-ID and References headers, and line breaks in its subject cannot inject a header or a recipient', async () => {
  const { sink, smtp } = await connected({ password: PASSWORD });
  const subject = 'Urgent\r\nBcc: eve@example.org';
  expect([await smtp.check(), await smtp.send({ ...MAIL, subject })]).toEqual(['', { result: 'accepted', detail: '' }]);
  expect(sink.mails).toMatchObject([{ to: [MAIL.to], text: MAIL.text }]);
  expect(sink.mails[0]?.headers).toMatchObject({ 'message-id': '<1.2@example.org>', references: '<1@example.org>' });
  expect(sink.mails[0]?.headers).not.toHaveProperty('bcc');
});

test.each([
  [450, 'retry'],
  [550, 'rejected'],
])(
  'a recipient who is rejected with the SMTP code %d is reported as %s, with the address removed from the error text',
  async (code, result) => {
    const { sink, smtp } = await connected({ withoutTls: true });
    sink.refusal = code;
    expect(await smtp.send(MAIL)).toEqual({
      result,
      detail: `127.0.0.1:${sink.port} answers ${code} ADDRESS not here`,
    });
  },
);

test('if the connection check passes but the SMTP server rejects the sender, this counts as a rejection of the gateway', async () => {
  const sink = closedLater(await MailSink.start({ password: PASSWORD, withoutTls: true }));
  const smtp = new Smtp({ ...sink.config, readPassword: () => '' });
  expect([await smtp.check(), await smtp.send(MAIL)]).toEqual(['', gatewayRefusal(530)]);
});

// The last reply is from RFC 4954. The others are from Postfix 3.7 and Exim 4.96.
test.each([
  [554, '5.7.1 <chat@example.org>: Sender address rejected: Access denied'],
  [554, '5.7.1 <unknown[192.0.2.7]>: Client host rejected: Access denied'],
  [450, '4.7.25 Client host rejected: cannot find your hostname, [192.0.2.7]'],
  [554, '5.7.1 <[192.0.2.7]>: Helo command rejected: Access denied'],
  [550, 'Sender verify failed'],
  [530, '5.7.0 Authentication required'],
])(
  'the SMTP reply "%d %s" to RCPT TO counts as a rejection of the gateway, not of the recipient',
  async (code, text) => {
    const { sink, smtp } = await connected({ withoutTls: true });
    sink.refusal = code;
    sink.refusalText = text;
    expect(await smtp.send({ ...MAIL, thread: '' })).toEqual(gatewayRefusal(code));
  },
);

test.each([
  [454, '4.7.1 <bob@example.org>: Relay access denied'],
  [550, 'relay not permitted'],
  [550, '5.7.1 <bob@example.org>... Relaying denied'],
  [550, '5.7.54 SMTP; Unable to relay recipient in non-accepted domain'],
])(
  'the ambiguous SMTP reply "%d %s" is blamed on the gateway\'s configuration, not on the recipient, only if the mail is urgent',
  async (code, text) => {
    const { sink, smtp } = await connected({ withoutTls: true });
    sink.refusal = code;
    sink.refusalText = text;
    expect(await smtp.send(MAIL)).toEqual(gatewayRefusal(code));
    expect(await smtp.send({ ...MAIL, thread: '' })).not.toHaveProperty('isGatewayRefused');
  },
);

test.each(['554 5.7.1 Client host rejected', '550 relay not permitted'])(
  'an SMTP reply that merely quotes "%s" from the recipient\'s own mail server counts as a rejection of the recipient, not of the gateway',
  async (quoted) => {
    const text = `5.1.1 <bob@example.org>: Recipient address rejected: host mx.example.org said: ${quoted}`;
    const { sink, smtp } = await connected({ withoutTls: true });
    sink.refusal = 550;
    sink.refusalText = text;
    expect(await smtp.send(MAIL)).toEqual({ result: 'rejected', detail: expect.any(String) });
  },
);

test("a wrong SMTP password is reported without the server's reply, because that reply may quote the password", async () => {
  const { sink, smtp } = await connected({ password: PASSWORD, withoutTls: true }, 'hunter3');
  const problem = `127.0.0.1:${sink.port} refuses the login (535)`;
  expect([await smtp.check(), await smtp.send(MAIL)]).toEqual([problem, { result: 'unavailable', detail: problem }]);
});

test.each([
  ['no TLS', true],
  ['a certificate that is not trusted', false],
])('the password is not sent to a non-loopback SMTP server that has %s', async (_, withoutTls) => {
  // The address 0.0.0.0 reaches the local test server, but the gateway does not treat it as loopback.
  const { sink, smtp } = await connected({ password: PASSWORD, withoutTls }, PASSWORD, '0.0.0.0');
  expect(await smtp.send(MAIL)).toEqual({
    result: 'unavailable',
    detail: expect.stringMatching(/STARTTLS|certificate/),
  });
  expect(sink.passwords).toEqual([]);
});

test.each([
  `smtp://chat:${PASSWORD}@`,
  { url: `smtp://chat:${PASSWORD}/@host`, from: 'chat@example.org' },
  { url: `smtp://chat:${PASSWORD}%@host`, from: 'chat@example.org' },
  { url: `smtp://chat:${PASSWORD}@host?ignoreTLS=true`, from: 'chat@example.org' },
])('the error message about the invalid mail setting %j does not show the SMTP password', (mail) => {
  expect(() => checkConfig('cluster.json', { mail })).toThrow(/mail(\.url)?: found "…"/);
  expect(() => checkConfig('cluster.json', { mail })).not.toThrow(PASSWORD);
});
