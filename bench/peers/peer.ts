/**
 * In this folder, a "peer" is another replicated log that Synod is compared with, such as etcd. Each runs as three nodes on this machine.
 */
import type { Endpoint } from '../http/writers';
import type { PeerNodes } from './nodes';

/** The number of nodes in each compared system's cluster. Three is the most common size for all of these systems. */
export const NODES = 3;

export interface Peer {
  readonly name: string;
  /** The required executable, and its Debian package. */
  readonly program: string;
  readonly debianPackage: string;
  /** The npm client package, unless Node's own modules suffice. */
  readonly library?: string;
  /** Whether, by default, each post is on the disks of a majority before it is acknowledged. */
  readonly durable: boolean;
  /** Starts the nodes with the executable at the path `program`, and waits until they serve. */
  start(nodes: PeerNodes, program: string, settings: PeerSettings): Promise<PeerCluster>;
}

export interface PeerSettings {
  /** The size of a post, in bytes. */
  readonly size: number;
  readonly clients: number;
  /** Whether every client receives all posts. */
  readonly deliver: boolean;
}

export interface PeerCluster {
  readonly version: string;
  /** The index of the leading node. @throws while any node is missing */
  leader(): Promise<number>;
  /** Connects a client to a node; both are counted from 0. */
  connect(client: number, node: number): Promise<PeerClient>;
  /** The HTTP endpoint at which a node accepts writes, if the system has one. */
  gateway?(node: number): Endpoint;
}

export interface PeerClient {
  readonly isOpen: boolean;
  /** Sends a post, and calls `onDone` when it is acknowledged or has failed. */
  post(onDone: (error?: Error) => void): void;
  /** Subscribes to the future posts of all clients. `onPosts` is called with the number of posts in each batch that arrives. */
  read(onPosts: (count: number) => void): Promise<void>;
  close(): Promise<void>;
}
