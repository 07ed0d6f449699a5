/** The transport of clients that run in Node: a DEALER for a balancer's address, and a WebSocket for a gateway's URL. */
import { thisMachine } from '../../lib/machine';
import type { ClientTransport, Transport } from '../../protocol/transport/transport';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { isGatewayUrl } from '../session/balancers';
import { GatewayDealer, type TextSocket } from '../session/gateway-dealer';

/** @internal */
export type NodeTransport = ClientTransport & Pick<Transport, 'close'>;

/**
 * @internal Creates the transport. Closing it does not close the WebSockets, each of which is closed with its client.
 */
export function createClientTransport(options: Parameters<typeof createZeroMqTransport>[0]): NodeTransport {
  const zeroMq = createZeroMqTransport(options);
  return {
    connectDealer: (address, onFrames, onConnectionChange, liveness) => {
      if (!isGatewayUrl(address)) return zeroMq.connectDealer(address, onFrames, onConnectionChange, liveness);
      const gateway = { machine: thisMachine, openSocket, balancerKey: zeroMq.keyAt(address) };
      // A client in Node reaches a gateway only by probing during a failover, so its first frame is an `info-request`.
      return new GatewayDealer(address, gateway, 'info-request').listen(onFrames, onConnectionChange);
    },
    keyAt: (address) => zeroMq.keyAt(address),
    close: (lingerMs) => zeroMq.close(lingerMs),
  };
}

function openSocket(url: string, protocol: string): TextSocket {
  // Load `ws` lazily, because most clients connect to a balancer and never need it.
  const { WebSocket } = require('ws') as typeof import('ws');
  const socket = new WebSocket(url, protocol);
  // A closing handshake with a dead host would keep the process alive for half a minute.
  return Object.assign(socket, { close: () => socket.terminate() });
}
