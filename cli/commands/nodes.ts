/** `walrus node list`, `walrus node decommission` and `walrus node cancel-decommission`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isWalrusError } from '../../base/errors.ts';
import { ageText } from '../../base/text/ageText.ts';
import { sizeText } from '../../base/units.ts';
import type { NodeDescription } from '../../client/index.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { argumentOf, isGiven } from '../command.ts';
import { noteLoad } from '../output/loadTables.ts';
import { EXIT } from '../output/output.ts';
import { UsageError } from '../parsing/usageError.ts';
import { counted } from '../parsing/values.ts';

const POLL_MS = 1000;
/** In a row. It takes at least a minute. */
const FAILED_POLL_COUNT_MAX = 60;

export const nodeList: CommandBody = {
  args: [],
  flags: {},
  notes: [
    "Each node's load, the busiest partitions and the recent moves follow on stderr, or as `load` with `--json`. Load is an estimated share of one core (docs/administration.md#partition-reassignment).",
  ],
  async run(context) {
    const { admin } = await context.client();
    const found = await admin.describeNodes();
    const load = await admin.describeLoad().catch((error: unknown) => {
      if (!isWalrusError(error)) throw error;
      context.output.note(`the load is unknown: ${error.message}`);
      return undefined;
    });
    const rows = found.nodes.map((node) => [
      String(node.nodeId),
      node.clientAddress,
      node.zone,
      stateOf(node),
      node.isVoter ? 'voter' : 'learner',
      node.usedBytes === undefined ? '-' : sizeText(node.usedBytes),
      node.freeBytes === undefined ? '-' : sizeText(node.freeBytes),
      String(node.ledSegments),
      String(node.copies),
      node.version,
    ]);
    const head = 'NODE,CLIENTS,ZONE,STATE,METADATA,USED,FREE,LEADS,REPLICAS,VERSION'.split(',');
    if (found.movingCopies > 0) {
      context.output.note(`moving: ${counted(found.movingCopies, 'replica')}`);
    }
    for (const node of found.nodes) {
      if (node.departure !== undefined) context.output.note(progressOf(node));
    }
    context.output.table({ ...found, load }, [head, ...rows]);
    if (load !== undefined) noteLoad(context.output, load);
    return undefined;
  },
};

const NODE = { name: 'NODE', description: 'the node id; see `walrus node list`' };

export const nodeDecommission: CommandBody = {
  args: [NODE],
  flags: {
    wait: { kind: 'switch', description: 'Shows progress until the node has left.' },
  },
  hints: {
    NODE_NOT_FOUND: 'if you have decommissioned it, it has left; see `walrus node list`',
    NOT_ENOUGH_REPLICAS: 'add a node first, or delete the topics that need this many replicas',
    DISK_FULL: 'see `walrus node list`',
  },
  notes: [
    'Clients keep working. New segments go to other nodes, and each replica is copied before it is deleted, or evicted if the object store has it. The empty node waits up to six minutes for Kafka producers to move on. Then it leaves the cluster and idles until you stop it. To reuse it, give it an empty data directory.',
    'The decommission runs in the background and survives restarts. Rerun the command to see progress, or stop it with `walrus node cancel-decommission`.',
  ],
  async run(context) {
    const nodeId = nodeIdOf(context);
    const { admin } = await context.client();
    await admin.decommissionNode(nodeId);
    if (isGiven(context, 'wait')) return await untilLeft(context, nodeId);
    const node = (await admin.describeNodes()).nodes.find((each) => each.nodeId === nodeId);
    const text = node === undefined ? `node ${nodeId} has left the cluster` : progressOf(node);
    context.output.result(node ?? { nodeId, hasLeft: true }, text);
    return undefined;
  },
};

export const nodeCancelDecommission: CommandBody = {
  args: [NODE],
  flags: {},
  notes: ['The node keeps the replicas that have not moved yet, and receives new ones again.'],
  async run(context) {
    const nodeId = nodeIdOf(context);
    await (await context.client()).admin.cancelDecommission(nodeId);
    context.output.result({ nodeId, isLeaving: false }, `node ${nodeId} stays`);
    return undefined;
  },
};

function nodeIdOf(context: CommandContext): number {
  const text = argumentOf(context, 0);
  if (!/^[1-9][0-9]{0,8}$/.test(text)) throw new UsageError(`"${text}" is not a node id`);
  return Number(text);
}

function stateOf({ isAlive, departure }: NodeDescription): string {
  if (departure === undefined) return isAlive ? 'up' : 'down';
  return isAlive ? 'leaving' : 'leaving, down';
}

async function untilLeft(context: CommandContext, nodeId: number): Promise<number> {
  let shown = '';
  for (;;) {
    const node = (await describePatiently(context)).find((each) => each.nodeId === nodeId);
    if (node === undefined) {
      context.output.result({ nodeId, hasLeft: true }, `node ${nodeId} has left the cluster`);
      return EXIT.ok;
    }
    if (node.departure === undefined) {
      context.output.result(
        { nodeId, hasLeft: false },
        `node ${nodeId} stays: its decommission was cancelled`,
      );
      return EXIT.failure;
    }
    const text = progressOf(node);
    if (text !== shown) context.output.note(text);
    shown = text;
    await sleep(POLL_MS);
  }
}

/** A decommission can take hours, and outlasts elections and restarts. So does the wait for it. */
async function describePatiently(context: CommandContext): Promise<readonly NodeDescription[]> {
  const { admin } = await context.client();
  for (let failedCount = 1; ; failedCount += 1) {
    try {
      return (await admin.describeNodes()).nodes;
    } catch (error) {
      if (!isWalrusError(error) || !error.retriable) throw error;
      if (failedCount === 1)
        context.output.note(
          `cannot read the progress, but the decommission stays in force: ${error.message}`,
        );
      if (failedCount === FAILED_POLL_COUNT_MAX) throw error;
    }
    await sleep(POLL_MS);
  }
}

/** `node 4 is leaving: 120 replicas (3.2 GiB) left, about 1m 5s`. */
function progressOf({ nodeId, usedBytes, isVoter, departure }: NodeDescription): string {
  if (departure === undefined) return `node ${nodeId} stays`;
  const { openCopies, copies, deletions, remainingMs, problem } = departure;
  const size = usedBytes === undefined ? '' : ` (${sizeText(usedBytes)})`;
  const time = remainingMs === undefined ? '' : `, about ${ageText(Math.max(1000, remainingMs))}`;
  const left =
    openCopies + copies > 0
      ? `${counted(openCopies + copies, 'replica')}${size} left${time}`
      : deletions > 0
        ? `deleting ${counted(deletions, 'replica')} that other nodes now hold`
        : isVoter
          ? 'handing its vote over to another node'
          : 'it is empty and is being removed; producers may delay that by 6 min';
  return `node ${nodeId} is leaving: ${left}${problem === '' ? '' : `; ${problem}`}`;
}
