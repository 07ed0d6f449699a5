/** One simulated web user: Synod's real client code, connected to the gateway over a WebSocket (src/web/core/socket.ts). */
import { WebSocket } from 'ws';
import type { Client } from '../../src/client/session/client';
import type { ClientEvent } from '../../src/client/session/events';
import type { ClientLimits } from '../../src/config/client-limits';
import { thisMachine } from '../../src/lib/machine';
import type { Signer } from '../../src/lib/signer';
import type { ClientTransport, Frames, OnConnectionChange } from '../../src/protocol/transport/transport';
import type { GatewayGreeting } from '../../src/protocol/wire/greeting';
import type { Seat, Visitor } from './people';

const AGAIN_MS = 200;

/** Connects one web user. `BuildsClient` is the client class of the measured build, and `nextPort` chooses each connection's port. */
export function webSeat(
  BuildsClient: typeof Client,
  nextPort: () => number,
  { nick, rooms, onText, onOffline }: Visitor,
  signer: Signer,
): Seat {
  let socket: WebSocket;
  let client: Client | undefined;
  let connection: { readonly onFrames: (frames: Frames) => unknown; readonly onConnectionChange: OnConnectionChange };
  let joined = 0;
  let isDropped = false;
  let onIn = () => {};
  const onEvent = (event: ClientEvent) => {
    if (event.type === 'message' && event.nick !== nick) onText(event.text);
    if (event.type === 'room-event' && event.event === 'offline') onOffline();
    if (event.type === 'room-event' && event.event === 'join' && event.nick === nick && ++joined === rooms.length)
      onIn();
  };
  const begin = ({ cluster, balancerKey, limits }: GatewayGreeting<ClientLimits>) => {
    const transport: ClientTransport = {
      keyAt: () => balancerKey,
      connectDealer: (_, onFrames, onConnectionChange) => {
        connection = { onFrames, onConnectionChange };
        const send = (frames: Frames) => {
          if (socket.readyState === socket.OPEN)
            socket.send(frames.map((frame) => Buffer.from(frame).toString('base64')).join(' '));
        };
        return { send, close: () => socket.terminate() };
      },
    };
    const where = { endpoints: ['the gateway'], cluster, limits, transport, machine: thisMachine };
    client = new BuildsClient({
      ...where,
      transportHasHeartbeat: true,
      nick,
      signer,
      device: 'web',
      history: 0,
      onEvent,
    });
    for (const room of rooms) client.post({ type: 'join', room });
  };
  const dial = () => {
    const port = nextPort();
    socket = new WebSocket(`ws://127.0.0.1:${port}/`, 'synod', { origin: `http://127.0.0.1:${port}` });
    socket.on('error', () => {});
    socket.on('message', (data) => {
      const line = String(data);
      if (line.startsWith('{')) {
        if (!client) begin(JSON.parse(line));
        connection.onConnectionChange('up');
      } else if (line === 'ping') socket.send('pong');
      else if (line.includes(' ')) connection.onFrames(line.split(' ').map((part) => Buffer.from(part, 'base64')));
    });
    socket.on('close', () => {
      if (isDropped) return;
      if (client) connection.onConnectionChange('down');
      setTimeout(() => isDropped || dial(), AGAIN_MS * (0.5 + Math.random()));
    });
  };
  dial();
  return {
    isIn: new Promise((resolve) => {
      onIn = resolve;
    }),
    post: (room, text) => client?.post({ type: 'say', room, text, kind: 'message' }),
    drop: () => {
      isDropped = true;
      client?.dispose();
      socket.terminate();
    },
  };
}
