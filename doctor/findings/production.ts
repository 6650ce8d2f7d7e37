/** The items of docs/production.md that a cluster can report. `doctor --production` adds them. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { counted } from '../../base/text/counted.ts';
import type { NodeSetup } from '../../protocol/admin/types.ts';
import { listed, nodesText } from '../finding.ts';
import type { Check, Finding } from '../finding.ts';
import { listenersUnsafe } from './access.ts';
import { timestampsUnlimited } from './timestamps.ts';

const DOMAIN_COUNT_MIN = 3;

/** `what` follows the names of the nodes. */
const SETUP_RULES: readonly (Finding & { isBrokenBy(setup: NodeSetup): boolean })[] = [
  {
    isBrokenBy: ({ hasPeers }) => !hasPeers,
    severity: 'warning',
    what: 'would create a second cluster on an empty disk',
    why: 'Without --seeds or --join, a node that has lost its disk accepts writes on its own',
    command: 'walrus node --seeds PEER,PEER,PEER ...   # the same on every node',
  },
  {
    isBrokenBy: ({ replaceDisk }) => replaceDisk,
    severity: 'warning',
    what: 'would give up a disk without confirmation',
    why: 'With --replace-disk, a volume that is merely not mounted counts as permanently lost',
    command: 'walrus node ...   # without --replace-disk',
  },
  {
    isBrokenBy: ({ allowWeakerAccessControl }) => allowWeakerAccessControl === true,
    severity: 'warning',
    what: 'would open the cluster after a restart without its security settings',
    why: 'With --allow-weaker-access-control, a node starts even if such a setting was forgotten',
    command: 'walrus node ...   # without --allow-weaker-access-control',
  },
  {
    isBrokenBy: ({ accessControl }) => accessControl !== 'on',
    severity: 'warning',
    what: 'would serve any request of any client',
    why: 'ACLs are not enforced, so anyone who reaches a port can read and delete topics',
    command:
      'walrus node --access-control log ...   # then add users and ACLs, and use on: docs/security.md#secure-a-running-cluster',
  },
  {
    isBrokenBy: ({ access, accessControl }) =>
      accessControl !== 'off' && access.aclSemantics !== 'kafka',
    severity: 'warning',
    what: 'would apply ACLs differently from Kafka',
    why: 'Describe and Alter include access to configs, and ACLs for ANONYMOUS match nobody',
    command: 'walrus node --acl-semantics kafka ...   # first check the ACLs: docs/acls.md',
  },
  ...(
    [
      [
        'peer',
        'Records cross the network unencrypted between the nodes, whose connections bypass ACLs',
      ],
      ['client', 'Records cross the network unencrypted'],
      ['http', 'The admin token and records can cross the network unencrypted'],
    ] as const
  ).map(([port, why]) => ({
    isBrokenBy: (setup: NodeSetup) => setup[`${port}Tls`] !== 'required',
    severity: 'warning' as const,
    what: `would accept plaintext on the ${port} port`,
    why,
    command: `walrus node --${port}-tls required ...   # on Kubernetes, spec.security.tls; docs/security.md#secure-a-running-cluster has the steps`,
  })),
  {
    isBrokenBy: ({ autoCreateTopics }) => autoCreateTopics,
    severity: 'notice',
    what: 'would create a topic for a mistyped name',
    why: 'The setting autoCreateTopics is on',
    command: 'walrus node ...   # without --auto-create-topics',
  },
];

const setupsUnsafe: Check = ({ nodes }) =>
  SETUP_RULES.flatMap((rule) => {
    const { severity, what, why, command } = rule;
    const found = nodes.filter(({ setup }) => setup !== undefined && rule.isBrokenBy(setup));
    return found.length === 0
      ? []
      : { severity, what: `${nodesText(found)} ${what}`, why, command };
  });

/** A checklist that could not be checked must not pass. */
const setupsUnknown: Check = ({ nodes, keptForever, timestamps }) => {
  const unknown = nodes.filter(({ setup }) => setup === undefined);
  const subjects = [
    ...(unknown.length > 0 ? [`the settings of ${nodesText(unknown).toLowerCase()}`] : []),
    ...(keptForever === null ? ['the retention of topics'] : []),
    ...(timestamps?.isLimited === null ? ['the limit on timestamps'] : []),
  ];
  return when(subjects.length > 0, {
    severity: 'warning',
    what: `Cannot check ${subjects.join(' and ')}`,
    why: "That needs each node's HTTP port, the admin token, and DescribeConfigs on the topics",
    command: 'WALRUS_ADMIN_TOKEN_FILE=FILE walrus doctor --production',
  });
};

const domainsFew: Check = ({ failureDomains, nodes }) => {
  if (nodes.length === 0) return [];
  const hostCount = failureDomains?.host.count ?? nodes.length;
  return [
    ...when(failureDomains === undefined && hostCount >= DOMAIN_COUNT_MIN, {
      severity: 'warning',
      what: 'Cannot check hosts and zones',
      why: 'That needs the admin API, and a new metadata leader needs a few seconds',
      command: 'walrus doctor --production',
    }),
    ...when(hostCount < DOMAIN_COUNT_MIN, {
      severity: 'warning',
      what: `The cluster runs on ${counted(hostCount, 'host')}`,
      why: 'A quorum needs three hosts to survive the loss of one',
      command: 'walrus node --node-id ID --seeds PEER,PEER,PEER ...   # on another host',
    }),
    ...when(failureDomains?.zone.count === 1, {
      severity: 'notice',
      what: 'All nodes are in one zone, or name none',
      why: 'Replicas are spread only over the zones that the nodes name',
      command: 'walrus node --zone NAME ...   # docs/administration.md#rack-awareness',
    }),
  ];
};

const backupMissing: Check = ({ tiering, statusProblem }) =>
  when(statusProblem === null && tiering?.isEnabled !== true, {
    severity: 'warning',
    what: 'The cluster has no backup',
    why: 'Replicas do not bring back a deleted topic, or the records of two lost disks',
    command:
      'walrus node --object-store s3://BUCKET/PREFIX ...   # on Kubernetes, spec.objectStore',
  });

const retentionUnlimited: Check = ({ keptForever }) => {
  const topics = keptForever ?? [];
  return when(topics.length > 0, {
    severity: 'notice',
    what: `Records are never deleted in ${counted(topics.length, 'topic')}: ${listed(topics)}`,
    why: "Unlike Kafka's, the default retention is unlimited. Setting one permanently deletes the older records",
    command: walrusCommand('topic alter', [topics[0] ?? 'TOPIC'], '--retention 7d'),
  });
};

function when(isFound: boolean, finding: Finding): Finding[] {
  return isFound ? [finding] : [];
}

export const PRODUCTION_CHECKS: readonly Check[] = [
  setupsUnknown,
  domainsFew,
  backupMissing,
  setupsUnsafe,
  listenersUnsafe,
  timestampsUnlimited,
  retentionUnlimited,
];
