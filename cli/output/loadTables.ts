/** The load of a cluster, as `walrus node list` shows it. */
import { BALANCE_STATE_TEXTS } from '../../base/cluster/balancing.ts';
import type { ClusterLoad } from '../../client/index.ts';
import type { Output } from './output.ts';

/** `--json` has the rest. */
const SHOWN_ROWS_MAX = 5;

/** Prints remarks, so that scripts find only the table of nodes on stdout. */
export function noteLoad(output: Output, { state, nodes, partitions, moves }: ClusterLoad): void {
  output.noteTable(
    ['NODE', 'LOAD', 'LEADER', 'FOLLOWER', 'READERS', 'FORWARDING', 'EVENT LOOP'],
    nodes.map((node) => [
      String(node.nodeId),
      formatLoad(node.millicores),
      formatLoad(node.leaderMillicores),
      formatLoad(node.followerMillicores),
      formatLoad(node.readerMillicores),
      formatLoad(node.forwardingMillicores),
      node.busyPercent === null ? '-' : `${node.busyPercent}% busy`,
    ]),
  );
  output.noteTable(
    ['BUSIEST PARTITIONS', 'REPLICAS', 'LOAD'],
    partitions
      .slice(0, SHOWN_ROWS_MAX)
      .map(({ topic, partition, replicas, millicores, isTooBusy }) => [
        `${topic}/${partition}`,
        replicas.join(),
        formatLoad(millicores) + (isTooBusy ? ', too busy for any node' : ''),
      ]),
  );
  output.noteTable(
    ['RECENT MOVES', 'TIME', 'FROM', 'TO', 'REASON'],
    moves
      .slice(0, SHOWN_ROWS_MAX)
      .map(({ topic, partition, atMs, from, to, detail }) => [
        `${topic}/${partition}`,
        new Date(atMs).toISOString().replace(/\.\d+/, ''),
        from.join(),
        to.join(),
        detail,
      ]),
  );
  output.note(`\nbalancing: ${BALANCE_STATE_TEXTS[state]}`);
}

function formatLoad(millicores: number): string {
  return `${(millicores / 10).toFixed(1)}%`;
}
