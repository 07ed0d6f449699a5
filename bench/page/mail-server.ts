/** A mail server that notes when each mail arrives. The tests' `MailSink` will not do, because it waits 100 ms before it greets a client. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { until } from '../../test/support/harness/until';

export class MailServer {
  private readonly mails: { readonly text: string; readonly atMs: number }[] = [];
  private readonly server = createServer({ noDelay: true }, (socket) => this.serve(socket));

  /** @returns the value of `mail` in cluster.json */
  async listen(): Promise<{ url: string; from: string }> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return { url: `smtp://127.0.0.1:${(this.server.address() as AddressInfo).port}`, from: 'chat@example.org' };
  }

  /** Waits for the first mail that contains these words. */
  async mailWith(words: string): Promise<{ text: string; atMs: number }> {
    const find = () => this.mails.find(({ text }) => text.includes(words));
    await until(`a mail with "${words}"`, () => find() !== undefined);
    return find() as { text: string; atMs: number };
  }

  close(): void {
    this.server.close();
  }

  private serve(socket: Socket): void {
    let unread = '';
    let isInData = false;
    const terminator = () => (isInData ? '\r\n.\r\n' : '\r\n');
    // A gateway that is killed resets its connections.
    socket.on('error', () => {});
    socket.write('220 ready\r\n');
    socket.setEncoding('latin1').on('data', (text: string) => {
      unread += text;
      for (let end = unread.indexOf(terminator()); end >= 0; end = unread.indexOf(terminator())) {
        const part = unread.slice(0, end);
        unread = unread.slice(end + terminator().length);
        if (isInData) this.mails.push({ text: part.replaceAll('=\r\n', ''), atMs: performance.now() });
        isInData = part === 'DATA';
        socket.write(isInData ? '354 go on\r\n' : part === 'QUIT' ? '221 bye\r\n' : '250 ok\r\n');
      }
    });
  }
}
