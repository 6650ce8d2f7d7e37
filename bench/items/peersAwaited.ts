/** Walrus beside JetStream, for callers that await each record. */
import { floorPeer } from '../floor/floor.ts';
import {
  JETSTREAM_SYNCS,
  PREPARED_FILES,
  SPARE_MEMBER,
  THIN_DRIVERS,
  WARM_LEADERS,
} from '../peers/differences.ts';
import {
  NATS_CLIENT_VERSION,
  natsClient,
  publish,
  publishWithClient,
} from '../peers/jetStreamLegs.ts';
import { JETSTREAM_NAME } from '../peers/natsServers.ts';
import { deliver, put, warmDeliveries, warmPuts } from '../peers/walrusLegs.ts';
import type { BenchContext, Contest } from '../types.ts';

const PAYLOAD = new Uint8Array(100).fill(0x77);
/** The ratios of single rounds differ by half, so the median of three says little. */
const CONNECTIONS_ROUNDS_FACTOR = 3;

function awaited(connections: number): Contest {
  const isOne = connections === 1;
  const load = { connections, depth: 1, recordBytes: PAYLOAD.length, streamsCount: 1 };
  return {
    kind: 'contest',
    name: isOne ? 'peers-one' : `peers-connections-${connections}`,
    title: isOne
      ? 'one record at a time, text protocols'
      : `${connections} connections, one record each`,
    unit: 'records/s',
    figure: isOne ? 'p50Ms' : 'rate',
    hasWarmUp: true,
    roundsFactor: isOne ? 1 : CONNECTIONS_ROUNDS_FACTOR,
    differences: [
      JETSTREAM_SYNCS,
      PREPARED_FILES,
      WARM_LEADERS,
      THIN_DRIVERS,
      ...(isOne ? [] : [SPARE_MEMBER]),
    ],
    subject: (context) => put(context, PAYLOAD, connections),
    peers: [
      {
        baselineName: JETSTREAM_NAME,
        ...(isOne ? { targetP50Ratio: 0.7 } : { targetRatio: 3 }),
        prepare: (context) => context.nats().then(() => warmPuts(context, PAYLOAD)),
        baseline: (context) => publish(context, load),
      },
      floorPeer(PAYLOAD, connections),
    ],
  };
}

async function warmLibraries(context: BenchContext): Promise<void> {
  await context.nats().then(natsClient);
  const seconds = await warmDeliveries(context, PAYLOAD);
  await publishWithClient({ ...context, seconds }, PAYLOAD);
}

const withLibraries: Contest = {
  kind: 'contest',
  name: 'peers-library',
  title: 'one record at a time, client libraries',
  unit: 'records/s',
  figure: 'p50Ms',
  hasWarmUp: true,
  differences: [JETSTREAM_SYNCS, PREPARED_FILES, WARM_LEADERS],
  subject: (context) => deliver(context, PAYLOAD),
  peers: [
    {
      baselineName: `${JETSTREAM_NAME}, nats.js ${NATS_CLIENT_VERSION}`,
      targetP50Ratio: 0.7,
      prepare: warmLibraries,
      baseline: (context) => publishWithClient(context, PAYLOAD),
    },
  ],
};

export const AWAITED_ITEMS: readonly Contest[] = [
  awaited(1),
  withLibraries,
  ...[16, 64, 256].map(awaited),
];
