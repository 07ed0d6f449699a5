/** Tests `synod chat` when its terminal closes without sending a signal, as happens after a start with nohup or setsid. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type IPty, spawn } from '@lydell/node-pty';
import { writeKeyFile } from '../../../../src/config/keys/key-file';
import { newKeyPair } from '../../../../src/protocol/transport/security';
import { until } from '../../../support/harness/until';

const SYNOD = `'${process.execPath}' '${path.join(__dirname, '../../../../src/bin.js')}'`;

test.each(['', '--plain', '--json'])(
  'synod chat exits with status 129 if its terminal closes, and the terminal UI saves the draft first (flags: "%s")',
  async (mode) => {
    const folder = mkdtempSync(path.join(tmpdir(), 'synod-terminal-'));
    const status = path.join(folder, 'status');
    const key = path.join(folder, 'client.key');
    const balancer = { address: 'tcp://127.0.0.1:9', publicKey: newKeyPair().publicKey };
    await writeKeyFile(key, { cluster: 'test', holder: 'client', ...newKeyPair(), balancer });
    const chat = `${SYNOD} chat --key '${key}' --connect-timeout 600 ${mode}`;
    const env = { ...process.env, XDG_DATA_HOME: folder, XDG_STATE_HOME: folder, TERM: 'xterm' };
    const pty = spawn('sh', ['-c', `trap '' HUP; ${chat}; echo $? > '${status}'`], { env }) as IPty & {
      destroy(): void;
    };
    let shown = '';
    pty.onData((data) => {
      shown += data;
    });
    await until('it has started', () => /looking|connecting/.test(shown));
    pty.write('unfinished');
    await until('the draft is shown', () => shown.includes('unfinished'));
    pty.destroy();
    await until('it has ended', () => existsSync(status) && readFileSync(status, 'utf8') !== '');
    expect(readFileSync(status, 'utf8')).toBe('129\n');
    const state = path.join(folder, 'synod');
    const kept = readdirSync(state).filter((file) =>
      readFileSync(path.join(state, file), 'utf8').includes('unfinished'),
    );
    expect(kept).toHaveLength(mode === '' ? 1 : 0);
    rmSync(folder, { recursive: true });
  },
);
