/** Asks a real node who coordinates a group, as Kafka clients do. */
import { Wire } from './wire.ts';

/** @returns the id of the node; -1 while there is none. */
export async function coordinatorOf(port: number, group: string): Promise<number> {
  using wire = new Wire();
  return (await wire.send(`127.0.0.1:${port}`, 'FindCoordinator', 2, { key: group })).nodeId;
}

/** @returns the member ids of a group; none while it is not stable. */
export async function stableMembersOf(address: string, group: string): Promise<string[]> {
  using wire = new Wire();
  const { errorCode, host, port } = await wire.send(address, 'FindCoordinator', 2, {
    key: group,
  });
  if (errorCode !== 0) return [];
  const { groups } = await wire.send(`${host}:${port}`, 'DescribeGroups', 0, { groups: [group] });
  const stable = groups.filter(({ groupState }) => groupState === 'Stable');
  return stable.flatMap(({ members }) => members.map(({ memberId }) => memberId));
}
