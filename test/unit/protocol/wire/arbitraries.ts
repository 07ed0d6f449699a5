/** Generators for every kind of wire message, including the extreme values of each field. */
import fc from 'fast-check';
import { Entry, Group } from '../../../../src/chat/api/commands';
import { ClientRequest, ServerMessage } from '../../../../src/protocol/wire/client';
import {
  type ClientFrame,
  FromClient,
  FromServer,
  type ServerFrame,
  ToClient,
  type ToClientFrame,
  ToServer,
  type ToServerFrame,
} from '../../../../src/protocol/wire/frames';
import { PeerEnvelope } from '../../../../src/protocol/wire/peer';
import { valuesOf } from '../../lib/values';

/** Envelopes as the codec takes and returns them, in which a `FullPrepare` is a `Prepare` with an incarnation number. */
export const envelopes = valuesOf(PeerEnvelope).map(
  ({ message, ...head }): PeerEnvelope => ({
    ...head,
    message: message.type === 'FullPrepare' ? { ...message, type: 'Prepare' } : message,
  }),
);
export const requests = valuesOf(ClientRequest);
export const messages = valuesOf(ServerMessage);
export const groups = valuesOf(Group);
export const ownEntries = valuesOf(Entry).filter(({ type }) => type !== 'group');

// ---- Routing frames. Data frames have no schema, so their generators are written by hand ----------------------------

const u32 = fc.oneof(fc.nat(100), fc.integer({ min: 0, max: 0xffff_ffff }), fc.constant(0xffff_ffff));
const data = fc.record({ type: fc.constant('data' as const), assignment: u32 });

export const clientFrames: fc.Arbitrary<ClientFrame> = fc.oneof(valuesOf(FromClient), data);
export const toServerFrames: fc.Arbitrary<ToServerFrame> = fc.oneof(valuesOf(ToServer), data);
export const toClientFrames: fc.Arbitrary<ToClientFrame> = fc.oneof(
  valuesOf(ToClient),
  fc.record({ type: fc.constant('data' as const), assignment: u32, number: u32 }),
);
export const serverFrames: fc.Arbitrary<ServerFrame> = fc.oneof(
  valuesOf(FromServer),
  fc.record({
    type: fc.constant('data' as const),
    to: fc.array(fc.record({ assignment: u32, number: u32 })),
  }),
);
