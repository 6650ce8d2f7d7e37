/** Nodes whose event loop is saturated, and the remedy for each cause. */
import { flagWith, walrusCommand } from '../../base/text/printedCommand.ts';
import { quoted, shellWord } from '../../base/text/quoting.ts';
import { KIB, sizeText } from '../../base/units.ts';
import type { EventLoopStatus, HeaviestUser } from '../../protocol/admin/eventLoop.ts';
import type { NodeFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

type Loaded = Pick<NodeFacts, 'nodeId' | 'eventLoop'>;
type Remedy = Pick<Finding, 'why' | 'command'>;

/** A node below this utilization could take much more. */
const SPARE_UTILIZATION_MAX = 0.5;
/** A quota for a user with a smaller share of the load would change little. */
const HEAVY_SHARE_MIN = 0.25;
/** Fewer requests or bytes a second saturate no node, whatever share of its clients they are. */
const QUOTA_RATE_MIN = 10;
const QUOTA_FLAGS = {
  produceBytesPerSecond: '--produce',
  consumeBytesPerSecond: '--consume',
  requestsPerSecond: '--requests',
};

/** Reports each node that has been saturated for the last minute. */
export function eventLoopsSaturated({ nodes }: { readonly nodes: readonly Loaded[] }): Finding[] {
  const all = nodes.flatMap(({ eventLoop }) => eventLoop ?? []);
  return nodes.flatMap(({ nodeId, eventLoop = null }) => {
    if (eventLoop === null || eventLoop.saturation === null) return [];
    const what = `The event loop of node ${nodeId} was ${percent(eventLoop.utilization)} busy in the last minute`;
    const remedy = remedyFor(eventLoop, all);
    return { severity: 'warning', what, ...remedy, why: remedy.why + quotaAdvice(eventLoop) };
  });
}

function remedyFor(own: EventLoopStatus, all: readonly EventLoopStatus[]): Remedy {
  const ran = `It ran for only ${percent(own.cpuShare)} of the time`;
  if (own.saturation === 'CpuWait') {
    const why = `${ran}, and waited for a CPU: raise or remove its CPU limit, or free cores on its host`;
    return { why, command: 'vmstat 1   # on its host' };
  }
  if (own.saturation === 'Blocked') {
    const why = `${ran}, and was blocked: look for a slow disk, swapping, or stolen or throttled CPU`;
    return { why, command: 'iostat -x 1   # on its host' };
  }
  // The load of a partition also reaches its leader and followers, wherever its clients connect.
  const hot =
    own.hotPartition ?? all.find(({ saturation }) => saturation === 'HotPartition')?.hotPartition;
  if (typeof hot === 'string') {
    const why = `The partition ${hot} is hot, and more nodes cannot share it: add partitions, or spread the keys`;
    return { why, command: walrusCommand('topic describe', [hot.slice(0, hot.lastIndexOf('/'))]) };
  }
  const spareCount = all.filter(({ utilization }) => utilization < SPARE_UTILIZATION_MAX).length;
  if (2 * spareCount > all.length) {
    const why =
      'Its core is the limit, but most nodes are not busy: spread the clients and partitions over all nodes';
    return { why, command: 'walrus cluster clients' };
  }
  const count = own.nodesPerHost;
  const why =
    count === undefined
      ? 'Its core is the limit: add hosts, or send larger batches'
      : `Its core is the limit, while others on its host are idle: run ${count} nodes per host (on Kubernetes, set spec.placement.nodesPerHost to ${count}, and spec.replicas to ${count} times the number of hosts), or send larger batches`;
  return { why, command: 'walrus node list' };
}

function quotaAdvice({ heaviestUser }: EventLoopStatus): string {
  if (heaviestUser === undefined || heaviestUser.share < HEAVY_SHARE_MIN) return '';
  const { user, rate, perSecond, share } = heaviestUser;
  const count = Math.round(perSecond);
  if (count < QUOTA_RATE_MIN) return '';
  const amount = rate === 'requestsPerSecond' ? `${count} requests` : sizeText(count);
  return (
    `. About ${percent(share)} of its client load is from the user ${quoted(user)}, with ${amount} per second: ` +
    `${quotaFor(heaviestUser)}. \`walrus top\` lists the clients`
  );
}

/** All clients of a user share its quota, and without authentication, that is everybody. */
function quotaFor({ user, rate, perSecond, client }: HeaviestUser): string {
  const command = (...flags: string[]): string => walrusCommand('quota set', [user], ...flags);
  const halfOf = (amount: number): string => {
    const half = Math.ceil(amount / 2);
    return `${QUOTA_FLAGS[rate]} ${rate === 'requestsPerSecond' ? half : `${Math.ceil(half / KIB)}KiB`}`;
  };
  if (client.id === '')
    return `\`${command(halfOf(perSecond))}\` halves that, but slows all clients of this user`;
  // Nodes shorten a long id, which then matches no quota.
  const canSingleOut = 2 * client.perSecond > perSecond && !client.id.endsWith('…');
  const id = canSingleOut && shellWord(client.id) !== null ? client.id : '*';
  return `\`${command(flagWith('--client-id', id), halfOf(client.perSecond))}\` halves the rate of its heaviest client id, and spares light ones`;
}

function percent(share: number): string {
  return `${Math.round(100 * share)}%`;
}
