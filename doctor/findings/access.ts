/** ACLs, quotas and listeners that do not do what their author meant. */
import { principalAdvice } from '../../base/access/principals.ts';
import { counted } from '../../base/text/counted.ts';
import { quoted, shellWord } from '../../base/text/quoting.ts';
import type { ListenerSetup } from '../../protocol/admin/access.ts';
import type { Check, Finding } from '../finding.ts';
import { nodesText } from '../finding.ts';

const SECURITY_FIELDS = [
  'tls',
  'mappingRules',
  'userPrefix',
  'requiresLogin',
  'allowsPlaintextCredentials',
] as const;

/** They are not corrected automatically, because an upgrade must not allow anything new. */
export const principalsUnmatched: Check = ({ unmatchedPrincipals = [], principalAdvice: advice }) =>
  unmatchedPrincipals.map((name) => ({
    severity: 'warning',
    what: `The ACLs or quotas of ${quoted(name)} apply to nobody`,
    why: `${advice?.[name] ?? principalAdvice(name) ?? 'Correct the name'}; to rename them, add them again and remove these`,
    command: `walrus acl list | grep -F -e ${shellWord(name) ?? ':'}; walrus quota list`,
  }));

/** The upgrade to feature level 10 has made such ACLs, which outlive those that they copy. */
export const anonymousAllowed: Check = ({ anonymousAcls = 0 }) =>
  anonymousAcls === 0
    ? []
    : [
        {
          severity: 'notice',
          what: `The user anonymous is allowed access by ${counted(anonymousAcls, 'ACL')}`,
          why: "The upgrade to 0.10.0 copies each ACL that allows '*' to the user anonymous, and removing the original leaves its copy. It applies to clients without credentials, on every listener that does not require authentication",
          command:
            'walrus acl list anonymous   # if that is not intended: walrus acl remove anonymous ...',
        },
      ];

/** A listener without an address advertises the client port, where other security may apply. */
export const listenersUnadvertised: Check = ({ nodes }) => {
  const all = nodes.flatMap((node) => {
    const [clientPort, ...others] = node.setup?.access.listeners ?? [];
    if (clientPort === undefined || node.status === null) return [];
    const advertised = Object.keys(node.status.listeners);
    return others
      .filter(
        (listener) =>
          SECURITY_FIELDS.some((field) => listener[field] !== clientPort[field]) ||
          !listener.sharesCaWith.includes(null),
      )
      .flatMap(({ name }) =>
        name === null || advertised.includes(name) ? [] : [{ ...node, name }],
      );
  });
  return [...Map.groupBy(all, ({ name }) => name)].map(([name, found]) => ({
    severity: 'warning',
    what: `${nodesText(found)} would send the clients of listener ${name} to the client port`,
    why: 'The listener has no advertised address, and the client port has other security settings, so its clients may fail or become other users',
    command: `walrus node --client-listener-addresses ${name}=HOST:PORT ...   # on Kubernetes, check the listener's Services`,
  }));
};

/** `what` stands between the nodes and the listener. */
const LISTENER_RULES: readonly (Finding & { isBrokenBy(listener: ListenerSetup): boolean })[] = [
  {
    isBrokenBy: ({ requiresLogin }) => !requiresLogin,
    severity: 'warning',
    what: 'would serve anonymous clients',
    why: 'Clients without credentials can connect, and do whatever the ACLs allow the user anonymous',
    command:
      'walrus node --client-authentication required ...   # for other listeners and Kubernetes: docs/security.md#listeners',
  },
  {
    isBrokenBy: ({ mappingRules }) => mappingRules === '',
    severity: 'warning',
    what: 'would name certificates without mapping rules',
    why: 'Certificates with the same common name are one user, and those with none or several are anonymous',
    command:
      'walrus node --tls-principal-mapping-rules CN ...   # keeps the user names; DEFAULT uses the subject: docs/authentication.md#principal-mapping-rules',
  },
  {
    isBrokenBy: ({ name, tls, allowsPlaintextCredentials }) =>
      name !== null && tls !== 'required' && !allowsPlaintextCredentials,
    severity: 'warning',
    what: 'would accept plaintext',
    why: 'Records cross the network unencrypted',
    command: 'walrus node --client-listener-settings LISTENER.clientTls=required ...',
  },
  {
    isBrokenBy: ({ tls, allowsPlaintextCredentials }) =>
      tls !== 'required' && allowsPlaintextCredentials,
    severity: 'notice',
    what: 'would accept passwords and tokens without TLS',
    why: 'That is safe only if a service mesh or a load balancer encrypts every connection to it',
    command: 'walrus node ...   # otherwise, without clientPlaintextCredentials',
  },
];

/** For `--production`. */
export const listenersUnsafe: Check = ({ nodes }) => {
  const all = nodes.flatMap(
    (node) => node.setup?.access.listeners.map((listener) => ({ ...node, listener })) ?? [],
  );
  return LISTENER_RULES.flatMap((rule) => {
    const { severity, what, why, command } = rule;
    const broken = all.filter(({ listener }) => rule.isBrokenBy(listener));
    return [...Map.groupBy(broken, ({ listener }) => listener.name)].map(([name, found]) => ({
      severity,
      what: `${nodesText(found)} ${what} on ${name === null ? 'the client port' : `listener ${name}`}`,
      why,
      command,
    }));
  });
};
