/** What is wrong with single nodes: processes, clocks, addresses, versions. */
import { flagWith, walrusCommand } from '../../base/text/printedCommand.ts';
import { counted } from '../../base/text/counted.ts';
import { NO_RECORDS, rangesText } from '../../protocol/admin/replication.ts';
import { withLaterReleases } from '../../protocol/admin/upgrade.ts';
import { hasOneStalledLink } from '../facts.ts';
import type { Facts, NodeFacts } from '../facts.ts';
import { commandThere, listed, nodesText, startCommand } from '../finding.ts';
import type { Check, Finding } from '../finding.ts';
import { AFTER_LOSS, hasLoss } from './replication.ts';

/** Clocks that differ by less are usual. The http port tells whole seconds only. */
const CLOCK_MS_MAX = 5000;

export const nodesDown: Check = (facts) =>
  facts.nodes
    .filter(({ isAlive, isInOtherCluster }) => isAlive === false && !isInOtherCluster)
    .map((node) => ({
      severity: 'warning',
      what: `Node ${node.nodeId} is down`,
      ...remedyOf(node, facts),
    }));

function remedyOf(node: NodeFacts, facts: Facts): Pick<Finding, 'why' | 'command'> {
  const { nodes, replication } = facts;
  if (node.status?.isDiskLost === true) {
    return {
      why: 'Its disk is marked as lost. If `walrus cluster recover` did that and the disk still exists, start the node on it: it brings back records. Otherwise start the node on an empty one, or decommission it',
      command: startCommand(node, nodes),
    };
  }
  if (node.hasAnswered || hasOneStalledLink(node, facts)) {
    const where = node.hasAnswered ? 'here' : 'other nodes';
    return {
      why: `It is reachable from ${where}, but the metadata leader gets no heartbeats from it: check the network between the nodes`,
      command: commandThere(node, 'walrus cluster status'),
    };
  }
  const { irreplaceable = NO_RECORDS } =
    replication?.disks.find(({ nodeId }) => nodeId === node.nodeId) ?? {};
  const cost =
    irreplaceable.segments === 0 ? '' : `. Either may give up ${rangesText(irreplaceable)}`;
  return {
    why: `The metadata leader gets no heartbeats from it, and it is unreachable from here. If its disk is permanently lost, start it on an empty one with --replace-disk, or run \`walrus cluster mark-disk-lost\`${cost}`,
    command: startCommand(node, nodes),
  };
}

/** Clients that know its address may write to the wrong cluster. */
export const nodesElsewhere: Check = ({ nodes }) =>
  nodes
    .filter(({ isAlive, isInOtherCluster }) => isAlive !== true && isInOtherCluster)
    .map((node) => ({
      severity: 'warning',
      what: `Node ${node.nodeId} runs in another cluster`,
      why: 'It was started with an empty data directory and without --seeds or --join, or with the data directory of another cluster: stop it, and start it with its own',
      command: startCommand(node, nodes),
    }));

export const clocksDiffer: Check = ({ nodes }) => {
  const known = nodes.flatMap((node) =>
    node.clockAheadMs === null ? [] : [{ node, aheadMs: node.clockAheadMs }],
  );
  const sorted = known.map(({ aheadMs }) => aheadMs).sort((a, b) => a - b);
  const middleMs = sorted[(sorted.length - 1) >> 1] ?? 0;
  return known
    .filter(({ aheadMs }) => Math.abs(aheadMs - middleMs) > CLOCK_MS_MAX)
    .map(({ node, aheadMs }) => {
      const seconds = Math.round(Math.abs(aheadMs - middleMs) / 1000);
      const side = aheadMs > middleMs ? 'ahead of' : 'behind';
      return {
        severity: 'warning',
        what: `The clock of node ${node.nodeId} is ${seconds} s ${side} the others`,
        why: 'Record timestamps come from these clocks, so reads by time and retention by age become inaccurate',
        command: commandThere(node, 'timedatectl'),
      };
    });
};

/**
 * A client asks one node for the others, and then connects to the addresses that they advertise.
 */
export const unreachableAddresses: Check = ({ clientProblem, nodes }) => {
  const hidden = nodes.filter(({ isAlive, isReachable }) => isAlive === true && !isReachable);
  const [first] = hidden;
  if (clientProblem !== null || first === undefined) return [];
  const addresses = listed(hidden.map(({ clientAddress }) => clientAddress));
  return [
    {
      severity: 'warning',
      what: `${nodesText(hidden)} cannot be reached by clients here`,
      why: `Clients connect to the advertised addresses (${addresses}), which are unreachable from this machine`,
      command: commandThere(first, 'walrus node --print-config'),
    },
  ];
};

export const nodesDraining: Check = ({ nodes }) =>
  nodes
    .filter(({ isAlive, status }) => isAlive === true && status?.isDraining === true)
    .map(({ nodeId, httpAddress }) => ({
      severity: 'notice',
      what: `Node ${nodeId} is draining and takes on no new leadership`,
      why: 'It was drained in preparation for a restart; the restart ends the drain',
      command: walrusCommand('drain', [], '--undo', flagWith('--http', httpAddress)),
    }));

export const nodesLeaving: Check = ({ departures }) =>
  departures.map(({ nodeId, copies, problem }) => {
    const isStuck = problem !== '';
    const left =
      copies > 0 ? `${counted(copies, 'replica')} must still move` : 'its replicas have moved';
    return {
      severity: isStuck ? 'warning' : 'notice',
      what: isStuck
        ? `Node ${nodeId} cannot leave the cluster`
        : `Node ${nodeId} is leaving the cluster`,
      why: isStuck
        ? `Its decommission is stuck: ${problem}`
        : `It is being decommissioned, and ${left}`,
      command: `${walrusCommand('node decommission', [nodeId], '--wait')}   # or cancel-decommission`,
    };
  });

export const nodesBehind: Check = ({ nodes, replication }) => {
  const behind = nodes.filter(
    ({ isAlive, status }) => isAlive === true && isBehind(status, replication),
  );
  const [first] = behind;
  if (first === undefined) return [];
  const copies = behind.reduce((sum, { status }) => sum + (status?.incompleteReplicas ?? 0), 0);
  const work =
    copies > 0
      ? `${counted(copies, 'replica')} there must be copied or repaired`
      : 'The newest records or metadata are still being replicated';
  return [
    {
      severity: 'notice',
      what: `${nodesText(behind)} ${behind.length === 1 ? 'is' : 'are'} still catching up`,
      why: `${work}; ${hasLoss(replication) ? AFTER_LOSS : 'restart no other node until that is done'}`,
      command: walrusCommand('cluster can-restart', [first.nodeId]),
    },
  ];
};

/** While every record has all its replicas, the incomplete ones are only moving there. */
function isBehind(status: NodeFacts['status'], replication: Facts['replication']): boolean {
  if (status === null) return false;
  return !status.isCaughtUp || (status.incompleteReplicas > 0 && replication?.state !== 'Complete');
}

export const versionsDiffer: Check = ({ nodes, upgrade: reported }) => {
  const upgrade = reported === null ? null : withLaterReleases(reported, nodes);
  const versions = [...new Set(nodes.map(({ version }) => version))].sort();
  const isFinal = upgrade === null || upgrade.featureLevel >= upgrade.featureLevelMax;
  if (versions.length < 2 && isFinal) return [];
  const command = 'walrus cluster upgrade';
  if (versions.length < 2 && upgrade?.nodesBehind.length === 0) {
    return [
      {
        severity: 'notice',
        what: 'The upgrade is not final yet',
        why: 'New features stay off for some minutes after the last node is upgraded, so that you can still roll back',
        command,
      },
    ];
  }
  const behind = upgrade?.nodesBehind ?? [];
  const which =
    behind.length > 0
      ? `; the cluster is waiting for ${behind.length === 1 ? 'node' : 'nodes'} ${listed(behind)}`
      : '';
  return [
    {
      severity: 'notice',
      what: 'An upgrade is under way',
      why: `New features become available once all nodes are up and run the new version${which}`,
      command,
    },
  ];
};
