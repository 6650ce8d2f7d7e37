/** Opens the source and the destination that a command's flags name. */
import { mirrorWorld } from '../../mirror/io/mirrorWorld.ts';
import { Destination } from '../../mirror/destination.ts';
import type { Sides } from '../../mirror/worker/sides.ts';
import type { CommandContext } from '../command.ts';
import { DEFAULT_ADDRESSES } from '../parsing/values.ts';
import { firstContactMsFor, firstReachable } from '../reachable.ts';
import { rejectKafkaDestination } from './kafkaDestination.ts';
import { followConfig, openSource, readSourceFlags, selectionFrom } from './sourceFlags.ts';
import { openSourceRegistry } from './sourceRegistry.ts';
import { openWalrusSource } from './walrusRegistry.ts';

/** Runs `work`, and closes both. */
export async function withBothSides<T>(
  context: CommandContext,
  work: (sides: Sides) => Promise<T>,
): Promise<T> {
  const { addresses, flags, auth, tls } = context;
  const selection = selectionFrom(flags);
  const config = followConfig(flags);
  const closing = new AbortController();
  const schemas = openSourceRegistry(context, config, closing.signal);
  const source = openSource(flags, context, config);
  const reach = readSourceFlags(flags, config);
  const walrusSource = openWalrusSource(reach.world, reach.options, closing.signal);
  await rejectKafkaDestination(context);
  const world = mirrorWorld(tls);
  // A Kafka source may listen on one of the other default ports.
  const usual = addresses === DEFAULT_ADDRESSES ? await firstReachable(addresses) : undefined;
  const contacts = usual === undefined ? addresses : [usual];
  const destination = new Destination(world, {
    addresses: contacts,
    ...auth,
    tls: tls ?? false,
    clientName: 'walrus-mirror',
    firstContactMs: firstContactMsFor(contacts),
  });
  try {
    return await work({ world, source, destination, selection, schemas, walrusSource });
  } finally {
    closing.abort();
    source.close();
    destination.close();
  }
}
