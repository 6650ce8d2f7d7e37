/** A certificate should name one user, and only one CA should be able to name that user. */
import type { ListenerSetup } from '../../protocol/admin/access.ts';
import type { Facts } from '../facts.ts';
import { nodesText } from '../finding.ts';
import type { Check } from '../finding.ts';

/** Two listeners accept the same certificates, and name them differently. */
export const certificatesAmbiguous: Check = (facts) =>
  pairsWhere(facts, (one, other) => shareCa(one, other) && !nameAlike(one, other)).map(
    ({ nodes, places, listener }) => ({
      severity: 'warning',
      what: `${nodes} would give one certificate different user names on ${places}`,
      why: 'Both trust its CA, so its holder can avoid a deny ACL on the other port, or become another user there, even a super user. Give them separate CAs, or the same mapping rules and prefix',
      command: `walrus node --client-listener-settings ${listener}.tlsClientCaFile=FILE ...   # on Kubernetes, the listener's clientCaSecretName: docs/security.md#listeners`,
    }),
  );

/** Two listeners trust different CAs, and take their users from the same names. */
export const userNamesShared: Check = (facts) =>
  pairsWhere(facts, (one, other) => !shareCa(one, other) && nameAlike(one, other)).map(
    ({ nodes, places, listener }) => ({
      severity: 'warning',
      what: `${nodes} would let different CAs name the same users on ${places}`,
      why: "Each CA can issue a certificate for the other's users, including super users. A prefix separates them, and ACLs then need the new names",
      command: `walrus node --client-listener-settings ${listener}.tlsClientUserPrefix=NAME: ...   # on Kubernetes, the listener's principalMappingRules: docs/security.md#listeners`,
    }),
  );

function shareCa(one: ListenerSetup, other: ListenerSetup): boolean {
  return one.sharesCaWith.includes(other.name);
}

function nameAlike(one: ListenerSetup, other: ListenerSetup): boolean {
  const rulesOf = ({ mappingRules }: ListenerSetup): string | null =>
    mappingRules === '' ? 'CN' : mappingRules;
  return rulesOf(one) === rulesOf(other) && one.userPrefix === other.userPrefix;
}

/** Among the listeners on which certificates name users. `listener` is never the client port. */
function pairsWhere(
  { nodes }: Facts,
  isUnsafe: (one: ListenerSetup, other: ListenerSetup) => boolean,
): Record<'nodes' | 'places' | 'listener', string>[] {
  const all = nodes.flatMap(({ nodeId, setup }) => {
    if (setup?.access === undefined || setup.accessControl === 'off') return [];
    const naming = setup.access.listeners.filter(({ mappingRules }) => mappingRules !== null);
    return naming.flatMap((one, at) =>
      naming
        .slice(at + 1)
        .filter((other) => isUnsafe(one, other))
        .map((other) => ({ nodeId, places: `${placeOf(one)} and ${placeOf(other)}`, other })),
    );
  });
  return [...Map.groupBy(all, ({ places }) => places)].map(([places, found]) => ({
    nodes: nodesText(found),
    places,
    listener: found[0]?.other.name ?? '',
  }));
}

function placeOf({ name }: ListenerSetup): string {
  return name === null ? 'the client port' : `listener ${name}`;
}
