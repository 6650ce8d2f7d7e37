/** Whether nodes answer at all, and whether they can agree on the metadata. */
import { flagWith, walrusCommand } from '../../base/text/printedCommand.ts';
import { LOST_QUORUM_ADVICE } from '../../base/cluster/lostQuorum.ts';
import type { ErrorCode } from '../../base/errors.ts';
import type { Facts, NodeFacts } from '../facts.ts';
import { listed, startCommand } from '../finding.ts';
import type { Check, Finding } from '../finding.ts';

type Rejection = Pick<Finding, 'what' | 'command'>;

/** The errors for which another address would not help. */
const REJECTIONS: Partial<Record<ErrorCode, Rejection>> = {
  AUTHENTICATION_FAILED: {
    what: 'This command cannot authenticate',
    command: 'walrus doctor --user NAME   # with its password in WALRUS_PASSWORD',
  },
  NOT_AUTHORIZED: {
    what: 'This user may not describe the cluster',
    command: 'walrus doctor --user NAME   # of a user with Describe on the cluster',
  },
  UNSUPPORTED_VERSION: {
    what: 'This command does not work with the release of the nodes',
    command: 'walrus doctor   # with the CLI of their release',
  },
  TLS_FAILED: {
    what: 'This command cannot set up TLS with the nodes',
    command: 'walrus doctor --tls-ca-file FILE   # and a client certificate, if they require one',
  },
};

function findRejection({ clientErrorCode }: Facts): Rejection | undefined {
  return clientErrorCode === undefined ? undefined : REJECTIONS[clientErrorCode];
}

/** It is only a notice if the admin API has described the cluster instead. */
export const clientRejected: Check = (facts) => {
  const { clientProblem, nodes } = facts;
  const rejection = findRejection(facts);
  if (clientProblem === null || rejection === undefined) return [];
  const isChecked = nodes.some(({ isReachable }) => isReachable);
  return [{ severity: isChecked ? 'notice' : 'critical', ...rejection, why: clientProblem }];
};

export const noAnswer: Check = (facts) => {
  const { addresses, clientProblem, httpProblem } = facts;
  if (clientProblem === null || httpProblem === null || findRejection(facts)) return [];
  return [
    {
      severity: 'critical',
      what: `No node responds at ${listed(addresses)}`,
      why: clientProblem,
      command: 'walrus doctor --addr HOST:PORT   # of a node that should run',
    },
  ];
};

export const clientPortsSilent: Check = (facts) => {
  const { addresses, clientProblem, httpProblem, nodes, waiting } = facts;
  if (clientProblem === null || httpProblem !== null || waiting.length > 0) return [];
  if (findRejection(facts)) return [];
  const other = nodes.find(({ isReachable }) => isReachable);
  if (other !== undefined) {
    return [
      {
        severity: 'notice',
        what: `No node responds at ${listed(addresses)}`,
        why: clientProblem,
        command: walrusCommand('doctor', [], flagWith('--addr', other.clientAddress)),
      },
    ];
  }
  return [
    {
      severity: 'critical',
      what: 'Nodes are running, but no client port is reachable from here',
      why: clientProblem,
      command: 'walrus doctor --addr HOST:PORT   # the client port of a node, usually 9091',
    },
  ];
};

/** By address, because two of them may have one id. */
export const seedsWaiting: Check = ({ waiting, leaderId }) =>
  [...Map.groupBy(waiting, ({ waitReason }) => waitReason)].flatMap(([why, nodes]) => {
    if (why === undefined) return [];
    const addresses = listed(nodes.map(({ httpAddress }) => httpAddress));
    return {
      severity: leaderId === null ? 'critical' : 'warning',
      what: `The ${nodes.length === 1 ? 'node' : 'nodes'} at ${addresses} cannot join or create a cluster yet`,
      why,
      command: 'walrus doctor   # again afterwards; waiting nodes continue automatically',
    };
  });

const WAITING =
  'It is looking for its cluster at the addresses of --seeds or --join, or the metadata leader has not registered it yet';

export const waitingNodes: Check = (facts) => {
  const founder = facts.waiting.find(({ restoreProgress }) => restoreProgress !== undefined);
  if (founder?.restoreProgress === undefined) return unjoinedNodes(facts);
  return [
    {
      severity: 'critical',
      what: `Node ${founder.nodeId} is restoring a backup, and the cluster starts after that`,
      why: `${founder.restoreProgress}. If the node restarts, it keeps what it has downloaded`,
      command: 'walrus doctor   # again, for the progress',
    },
  ];
};

const unjoinedNodes: Check = ({ waiting, nodes }) =>
  waiting
    .filter(({ waitReason }) => waitReason === undefined)
    .map(({ nodeId, httpAddress, setup }) => ({
      severity: nodes.length === 0 ? 'critical' : 'warning',
      what: `Node ${nodeId} is running, but has not joined a cluster`,
      why:
        nodes.length === 0
          ? `${WAITING}. A member cannot start without a majority of the voters. ${LOST_QUORUM_ADVICE}`
          : WAITING,
      command:
        (setup?.httpTls ?? 'off') === 'off'
          ? `curl http://${httpAddress}/readyz`
          : `curl --cacert CA_FILE https://${httpAddress}/readyz`,
    }));

/** A node that restarts without a quorum cannot apply its log, so it may know no members. */
const noMembers: Check = ({ addresses, clientProblem, waiting }) => {
  if (clientProblem !== null || waiting.length > 0) return [];
  return [
    {
      severity: 'critical',
      what: `The node that responds at ${addresses.length > 1 ? 'one of ' : ''}${listed(addresses)} has found no metadata leader since it started`,
      why: `It serves nothing without a majority of the voters. ${LOST_QUORUM_ADVICE}`,
      command: 'walrus cluster recover --help   # only if the other nodes cannot return',
    },
  ];
};

export const noLeader: Check = (facts) => {
  const voters = facts.nodes.filter(({ isVoter }) => isVoter);
  if (facts.leaderId !== null || facts.waiting.some((node) => node.isBesideOlder)) return [];
  if (voters.length === 0) return noMembers(facts);
  const silent = voters.filter((voter) => !isUp(voter));
  const needed = majorityOf(voters);
  const [first = voters[0] as NodeFacts] = silent;
  const why =
    voters.length - silent.length < needed
      ? `Only ${voters.length - silent.length} of ${voters.length} voters can be reached, and a leader needs ${needed}. ${LOST_QUORUM_ADVICE}`
      : 'Enough voters respond, so either an election is in progress or they cannot reach each other';
  return [
    {
      severity: 'critical',
      what: 'No node leads the metadata: partitions that lose their leader stay without one',
      why,
      command: silent.length > 0 ? startCommand(first, facts.nodes) : 'walrus cluster status',
    },
  ];
};

/** Without its status, most other checks find nothing. */
export const leaderSilent: Check = ({ leaderId, isStatusFresh }) => {
  if (leaderId === null || isStatusFresh !== false) return [];
  return [
    {
      severity: 'critical',
      what: `Node ${leaderId} leads the metadata, but does not report the cluster's status`,
      why: 'It has just failed, or is overloaded. If this persists, check whether the disks of the voters hang',
      command: 'walrus doctor   # again in a few seconds',
    },
  ];
};

export const noVoterToSpare: Check = ({ leaderId, nodes }) => {
  const voters = nodes.filter(({ isVoter }) => isVoter);
  const down = voters.filter(({ isAlive }) => isAlive === false);
  const isLast = voters.length - down.length === majorityOf(voters);
  const [first] = down;
  if (leaderId === null || first === undefined || !isLast) return [];
  return [
    {
      severity: 'warning',
      what: 'If one more voter stops, the metadata loses its quorum',
      why: `Of ${voters.length} voters, ${down.length} ${down.length === 1 ? 'is' : 'are'} down`,
      command: startCommand(first, nodes),
    },
  ];
};

export const tooFewVoters: Check = ({ leaderId, wantedVoters, nodes }) => {
  const voters = nodes.filter(({ isVoter }) => isVoter).length;
  const others = nodes.filter(({ isVoter, isAlive }) => !isVoter && isAlive === true).length;
  const count = Math.min(wantedVoters ?? 0, voters + others);
  const possible = count % 2 === 0 ? count - 1 : count; // an even number bears no more failures
  if (leaderId === null || voters >= possible) return [];
  return [
    {
      severity: 'warning',
      what: `Only ${voters} nodes vote on the metadata, and ${possible} could`,
      why: 'Live nodes become voters automatically once they have caught up on the metadata',
      command: 'walrus cluster status   # again in a minute',
    },
  ];
};

function majorityOf(voters: Facts['nodes']): number {
  return Math.floor(voters.length / 2) + 1;
}

/** Without a leader, only what can be seen from here is known. */
function isUp({ isReachable, hasAnswered }: NodeFacts): boolean {
  return isReachable || hasAnswered;
}
