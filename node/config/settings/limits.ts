/** The settings that bound a node's connections, requests and memory. */
import {
  CONNECTION_IN_FLIGHT_BYTES_DEFAULT,
  FRAME_LIMIT_BYTES_MAX,
} from '../../../base/net/frameLimit.ts';
import { GIB, KIB, MIB } from '../../../base/units.ts';
import { bytes, duration, integer } from '../kinds.ts';
import { DAY } from './durations.ts';

export const LIMITS = {
  maxFrameBytes: bytes({
    default: MIB,
    min: KIB,
    max: FRAME_LIMIT_BYTES_MAX,
    description:
      'The largest client request, unless a topic allows more (`max.message.bytes`); a record ' +
      'batch must be 512 bytes smaller. A larger request fails and closes the connection. Must ' +
      'be the same on all nodes. Lowering it keeps stored records readable.',
  }),
  maxConnections: integer({
    default: 10_000,
    min: 1,
    max: 1_000_000,
    description:
      'The most client connections. An additional one replaces the oldest that has sent nothing, ' +
      'or else gets OVERLOADED and is closed. A node near its memory limit accepts fewer.',
  }),
  maxConnectionInFlightBytes: bytes({
    default: CONNECTION_IN_FLIGHT_BYTES_DEFAULT,
    min: 64 * KIB,
    max: GIB,
    description:
      'Memory for the requests and responses of one connection, beyond which the node stops ' +
      'reading from it (backpressure). At least `maxFrameBytes`; the default grows to match.',
  }),
  maxNodeInFlightBytes: bytes({
    default: 64 * MIB,
    min: MIB,
    max: 64 * GIB,
    description:
      'Memory for the requests of all connections, and as much for their responses. Beyond it, ' +
      'clients wait, or writes fail with OVERLOADED. At least `maxConnectionInFlightBytes`; the default grows to match. ' +
      'In a container with a memory limit, the default is a sixteenth of that, up to 256MiB.',
  }),
  ioThreads: integer({
    default: 0,
    min: 0,
    max: 8,
    description:
      'Threads for the sockets and TLS of clients, and of bulk data between nodes. With any, one ' +
      'more checks compressed batches. On Linux, the default is 2 from four CPUs, 3 from eight, ' +
      'and at most one for each 512MiB of a memory limit. It is 0 with fewer CPUs, or under 1GiB.',
  }),
  maxPeerQueueBytes: bytes({
    default: 64 * MIB,
    min: MIB,
    max: 4 * GIB,
    description:
      'The size of the send queue to each peer, plus one large message. On overflow, messages ' +
      'are dropped and retried.',
  }),
  maxFetchBytes: bytes({
    default: 4 * MIB,
    min: 64 * KIB,
    max: 256 * MIB,
    description: 'Caps the size of a fetch response. A larger record is returned alone.',
  }),
  maxTimestampAhead: duration({
    default: 0,
    min: 0,
    max: 3650 * DAY,
    description:
      "Rejects records whose timestamps are further ahead of the node's clock, in topics without " +
      '`message.timestamp.after.max.ms`. 0 is no limit; 1h, as in Kafka, is recommended. Use the same on all nodes.',
  }),
};
