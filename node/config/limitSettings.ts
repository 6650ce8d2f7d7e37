/** The settings that bound a node's connections, requests and memory. */
import { FRAME_LIMIT_BYTES_MAX } from '../../base/frameLimit.ts';
import { GIB, KIB, MIB } from '../../base/units.ts';
import { bytes, integer } from './kinds.ts';

export const LIMITS = {
  maxFrameBytes: bytes({
    default: MIB,
    min: KIB,
    max: FRAME_LIMIT_BYTES_MAX,
    description:
      'The largest request that a client may send, unless a topic allows larger records (`max.message.bytes`). ' +
      'A record batch, and so a record, can have 512 bytes less. A ' +
      'larger request gets an error, and the connection is closed. The value must be the same on all nodes. ' +
      'Stored records stay readable when you lower it. Before you raise it above 4MiB, update all nodes to a ' +
      'version that stores such records: older versions refuse a disk that has ever held one.',
  }),
  maxConnections: integer({
    default: 10_000,
    min: 1,
    max: 1_000_000,
    description:
      'How many clients can be connected at the same time. Further connections get OVERLOADED and are closed.',
  }),
  maxConnectionInFlightBytes: bytes({
    default: 8 * MIB,
    min: 64 * KIB,
    max: GIB,
    description:
      'Memory for the requests and replies of one connection. When it is used up, the node stops reading from ' +
      'the connection. At least `maxFrameBytes`, and raised with it unless you set it.',
  }),
  maxNodeInFlightBytes: bytes({
    default: 64 * MIB,
    min: MIB,
    max: 64 * GIB,
    description:
      'Memory for the requests and replies of all connections together. When it is used up, writes fail with ' +
      'OVERLOADED. At least `maxConnectionInFlightBytes`, and raised with it unless you set it.',
  }),
  maxPeerQueueBytes: bytes({
    default: 64 * MIB,
    min: MIB,
    max: 4 * GIB,
    description:
      'How much can wait to be sent to one other node, in addition to one large message. Beyond it, messages ' +
      'are dropped and retried.',
  }),
  maxFetchBytes: bytes({
    default: 4 * MIB,
    min: 64 * KIB,
    max: 256 * MIB,
    description:
      'The most that one fetch returns, whatever the client asks for. A larger record is returned alone.',
  }),
};
