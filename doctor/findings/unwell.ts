/** Nodes that run, but are much worse than the others, and links that stall. */
import { ageText } from '../../base/text/ageText.ts';
import type { Degradation } from '../../protocol/admin/types.ts';
import { hasOneStalledLink, isRunning } from '../facts.ts';
import { commandThere } from '../finding.ts';
import type { Check } from '../finding.ts';

/** The metadata leader renews a lasting symptom several times within this. */
const RECOVERED_MS_MIN = 2000;
const CHECK_NETWORK =
  'look for packet loss or delay, a firewall, or an MTU that drops full-size packets';

export const SYMPTOMS: Readonly<
  Record<Degradation['symptom'], Readonly<Record<'what' | 'advice' | 'command', string>>>
> = {
  Network: {
    what: 'its connections to other nodes stall',
    advice: CHECK_NETWORK,
    command: 'ip -s link',
  },
  Link: {
    what: 'its connection to one other node stalls',
    advice: CHECK_NETWORK,
    command: 'ip -s link',
  },
  Paused: {
    what: 'its process often does not run',
    advice: 'look for a CPU limit, stolen CPU, swapping, or disk reads that block',
    command: 'vmstat 1',
  },
  Disk: {
    what: 'its disk syncs stall',
    advice: 'look for a failing or throttled disk, or another program that uses it',
    command: 'iostat -x 1',
  },
};

/** Its host accepts connections. With too little CPU, a node cannot even report its pauses. */
const MUTE = {
  ...SYMPTOMS.Paused,
  what: `${SYMPTOMS.Network.what}, and its process does not respond`,
  advice: `${SYMPTOMS.Paused.advice}; otherwise, ${CHECK_NETWORK}`,
};

export const nodesDegraded: Check = ({ nodes, addresses }) =>
  nodes.flatMap((node) => {
    const { nodeId, status } = node;
    if (status?.degraded === undefined) return [];
    const { symptom, wellMs, probationMs } = status.degraded;
    // Without addresses, a node has gathered the facts, over the connections that stall.
    const wasAsked = addresses.length > 0 && nodes.some(({ hasAnswered }) => hasAnswered);
    const isMute = wasAsked && node.isReachable && !node.hasAnswered;
    const { what, advice, command } = symptom === 'Network' && isMute ? MUTE : SYMPTOMS[symptom];
    if (wellMs >= RECOVERED_MS_MIN)
      return {
        severity: 'notice',
        what: `Node ${nodeId} was degraded, and is on probation`,
        why: `It can lead again in ${ageText(probationMs - wellMs)}, unless ${what} again`,
        command: 'walrus doctor',
      };
    return {
      severity: 'warning',
      what: `Node ${nodeId} is degraded: ${what}`,
      why: `Other nodes take over its partitions and groups until it is well; ${advice}`,
      command: commandThere(node, command),
    };
  });

export const linksStalled: Check = (facts) => {
  const { nodes, stalledLinks = [] } = facts;
  const running = nodes.filter((node) => isRunning(node) || hasOneStalledLink(node, facts));
  return stalledLinks.flatMap(([one, other]) =>
    running
      .filter(({ nodeId }) => nodeId === one && running.some((node) => node.nodeId === other))
      .map((node) => ({
        severity: 'warning',
        what: `The link between nodes ${one} and ${other} stalls`,
        why: `Both run, but records do not flow between them: ${CHECK_NETWORK}`,
        command: commandThere(node, SYMPTOMS.Link.command),
      })),
  );
};
