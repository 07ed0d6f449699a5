/**
 * The IRC conformance suite irctest does not run in CI. This test runs the Synod-specific part of our adapter for irctest
 * (irctest/synod_cluster.py), so that a change to Synod cannot break the adapter unnoticed.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { IrcClient } from '../support/harness/irc-client';
import { freePorts } from '../support/harness/ports';
import { testWith } from '../support/harness/programs';

/** A Python script that starts a cluster and a gateway as our irctest adapter does, and stops both when its standard input ends. */
const SCRIPT = `
import sys
from synod_cluster import Cluster
cluster, port = Cluster(), int(sys.argv[1])
try:
    cluster.processes.append(cluster.gateway("127.0.0.1", port, None, port + 1))
    cluster.register("ann", "sesame")
    sys.stdout.write("started\\n")
    sys.stdout.flush()
    sys.stdin.read()
finally:
    cluster.stop()
`;

testWith(['python3'], 'the controller for irctest starts a gateway at which its accounts can log in', async () => {
  const port = await freePorts(7);
  const env = {
    ...process.env,
    PYTHONPATH: path.resolve(__dirname, 'irctest'),
    GATEWAY_SYNOD: path.resolve(__dirname, '../..'),
    GATEWAY_PORTS: `${port + 2}-${port + 6}`,
  };
  const python = spawn('python3', ['-B', '-c', SCRIPT, String(port)], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(python, 'exit');
  try {
    expect(String(await Promise.race([once(python.stdout, 'data'), exited]))).toBe('started\n');
    const ann = await new IrcClient('ann', ['PASS sesame']).enter(port);
    expect(ann.lines[0]).toMatch(/^:My.Little.Server 900 /);
  } finally {
    python.stdin.destroy();
    await exited;
  }
});
