/** Mail from a real cluster to a real SMTP server. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { Cluster, synod } from '../support/harness/cluster';
import { MailSink } from '../support/harness/mail-sink';
import { freePorts } from '../support/harness/ports';
import { closeAll, closedLater } from '../support/harness/programs';

afterEach(closeAll);

const password = 'correct horse';

test('a gateway with a mail server takes over, mails a code, an invitation and a test, and reports an outage', async () => {
  const sink = closedLater(await MailSink.start({ password }));
  const cluster = await Cluster.create({ servers: 1, closed: true });
  closedLater({ close: () => cluster.stop() });
  cluster.startAll();
  await cluster.untilServing();
  await cluster.startGateway();
  await cluster.untilLogged('gateway', /sends the pushes/);
  const mail = { ...sink.config, url: `smtp://chat@127.0.0.1:${sink.port}` };
  cluster.configure((written) => Object.assign(written, { mail }));
  writeFileSync(path.join(path.dirname(cluster.config), 'keys/mail.password'), `${password}\n`, { mode: 0o600 });
  cluster.start('mailing gateway', ['gateway', '--port', String(await freePorts(1))]);
  const ann = cluster.client('ann');
  await ann.joined();
  await sink.confirm(ann, 'ann@example.org');

  const invite = (nick: string) => synod(['invite', nick, '--mail', `${nick}@example.org`, '--config', cluster.config]);
  expect(await invite('bob')).toMatchObject({ status: 0, stdout: '' });
  const [link = ''] = /^http\S+/m.exec((await sink.mailTo('bob@example.org', /invites you/)).text) ?? [];
  const bob = cluster.client('bob', link);
  await bob.joined();
  await ann.command('/test');
  await sink.mailTo('ann@example.org', /^Test/);
  await ann.until((event) => event.type === 'message' && /e-mail: accepted/.test(String(event.text)), 'the result');

  await sink.close();
  expect(await invite('eve')).toMatchObject({ status: 1, stderr: expect.stringContaining('ECONNREFUSED') });
  const { status, stdout } = await synod(['doctor', '--config', cluster.config]);
  expect([status, stdout]).toEqual([1, expect.stringMatching(/problem +channels +no mail is sent: .*ECONNREFUSED/)]);
  expect(cluster.showLogs() + stdout).not.toContain(password);
});

// The answers of Postfix 3.7 and Exim 4.96.
test.each([
  [454, '4.7.1 <bob@example.org>: Relay access denied'],
  [550, 'relay not permitted'],
])('an urgent mail that one host is refused with "%d %s" is sent by another', async (code, text) => {
  const [first, second] = [closedLater(await MailSink.start()), closedLater(await MailSink.start())];
  const cluster = await Cluster.create({ servers: 1 });
  closedLater({ close: () => cluster.stop() });
  cluster.configure((written) => Object.assign(written, { mail: first.config }));
  cluster.startAll();
  await cluster.untilServing();
  await cluster.startGateway();
  const [ann, bob] = [cluster.client('ann'), cluster.client('bob')];
  await Promise.all([ann.joined(), bob.joined()]);
  await first.confirm(bob, 'bob@example.org');
  cluster.configure((written) => Object.assign(written, { mail: second.config }));
  cluster.start('second gateway', ['gateway', '--port', String(await freePorts(1))]);

  [first.refusal, first.refusalText] = [code, text];
  await ann.command('/urgent @bob the disk is full');
  expect((await second.mailTo('bob@example.org', /Urgent/i)).text).toContain('the disk is full');
});
