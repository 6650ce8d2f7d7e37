/** Asks a real node who coordinates a group, as Kafka clients do. */
import { Wire } from './wire.ts';

/** @returns the id of the node; -1 while there is none. */
export async function coordinatorOf(port: number, group: string): Promise<number> {
  const wire = new Wire();
  try {
    return (await wire.send(`127.0.0.1:${port}`, 'FindCoordinator', 2, { key: group })).nodeId;
  } finally {
    wire.close();
  }
}
