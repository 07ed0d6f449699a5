/** The transport of clients that run in Node: a DEALER for a balancer's address, and a WebSocket for a gateway's URL. */
import { thisMachine } from '../../lib/machine';
import type { ClientTransport, Transport } from '../../protocol/transport/transport';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { isGatewayUrl } from '../session/balancers';
import { GatewayDealer, type TextSocket } from '../session/gateway-dealer';

/** @internal */
export type NodeTransport = ClientTransport & Pick<Transport, 'close'>;

/** @internal Closing it leaves the WebSockets open; each is closed with its client. */
export function createClientTransport(options: Parameters<typeof createZeroMqTransport>[0]): NodeTransport {
  const zeroMq = createZeroMqTransport(options);
  return {
    connectDealer: (address, onFrames, onConnectionChange, liveness) => {
      if (!isGatewayUrl(address)) return zeroMq.connectDealer(address, onFrames, onConnectionChange, liveness);
      const gateway = { machine: thisMachine, openSocket, balancerKey: zeroMq.keyAt(address) };
      // Such a client comes to a gateway by probing all of them.
      return new GatewayDealer(address, gateway, 'info-request').listen(onFrames, onConnectionChange);
    },
    keyAt: (address) => zeroMq.keyAt(address),
    close: (lingerMs) => zeroMq.close(lingerMs),
  };
}

function openSocket(url: string, protocol: string): TextSocket {
  // Most clients reach a balancer, and should not pay for loading this package.
  const { WebSocket } = require('ws') as typeof import('ws');
  const socket = new WebSocket(url, protocol);
  // A closing handshake with a dead host would keep the process alive for half a minute.
  return Object.assign(socket, { close: () => socket.terminate() });
}
