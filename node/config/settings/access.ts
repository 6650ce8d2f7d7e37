/** The settings of a node about who may do what. */
import { MECHANISMS } from '../../../base/access/logins.ts';
import type { Mechanism } from '../../../base/access/logins.ts';
import { OPTIONAL_FILE, choice, itemsOf, names, text, toggle } from '../kinds.ts';
import type { Setting } from '../kinds.ts';
import { oidcIssuers } from '../oidcIssuers.ts';

const MECHANISMS_RANGE = `one or more of ${MECHANISMS.join(', ')}`;
const CLIENT_MECHANISMS: Setting<readonly Mechanism[]> = {
  default: MECHANISMS,
  range: MECHANISMS_RANGE,
  description:
    'How clients may authenticate. Without CERTIFICATE, a client certificate is verified but ' +
    'names no user. The library and the CLI need SCRAM-SHA-256 for passwords.',
  isList: true,
  parse(texts) {
    const given = new Set(itemsOf(texts).map((item) => item.toUpperCase()));
    const value = MECHANISMS.filter((each) => given.has(each));
    return value.length > 0 && value.length === given.size
      ? { ok: true, value }
      : { ok: false, problem: `it must be ${MECHANISMS_RANGE}` };
  },
  format: (value) => value.join(','),
};

/** A certificate subject in double quotes, which it keeps, or a name up to the next comma. */
const SUPER_USER = /\s*"[^,="]+=(?:\\.|[^\\"])*"\s*(?=,|$)|[^,]+/g;
const SUPER_USERS: Setting<readonly string[]> = {
  ...names({
    default: [],
    description: 'Users who bypass all ACLs. Put a certificate subject in double quotes.',
  }),
  parse: (texts) => ({
    ok: true,
    value: texts
      .flatMap((given) => given.match(SUPER_USER) ?? [])
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  }),
};

export const ACCESS = {
  accessControl: choice({
    default: 'off',
    values: ['off', 'log', 'on'],
    description:
      'Whether ACLs are enforced. on: requests that no ACL allows are rejected. log: they are ' +
      'logged and served. Use the same value on all nodes. A node that is open beyond loopback ' +
      'starts only if this is given (docs/security.md).',
  }),
  allowWeakerAccessControl: toggle({
    default: false,
    description:
      'Starts the node although its cluster or backup enforces ACLs, or requires authentication ' +
      'or client TLS, and this node does not. That opens the cluster. Remove it afterwards (docs/security.md).',
  }),
  aclSemantics: choice({
    default: 'walrus',
    values: ['walrus', 'kafka'],
    description:
      'kafka: ACLs mean what they mean on Kafka, including `User:ANONYMOUS` and access to ' +
      'configs. Recommended, but it can change what existing ACLs allow (docs/acls.md).',
  }),
  clientAuthentication: choice({
    default: 'optional',
    values: ['optional', 'required'],
    description:
      'required: clients of every protocol must authenticate, and the admin API needs its token. ' +
      'optional: clients without credentials are the user `anonymous` (docs/authentication.md).',
  }),
  clientMechanisms: CLIENT_MECHANISMS,
  clientPlaintextCredentials: toggle({
    default: false,
    description:
      'Accepts PLAIN, OAUTHBEARER and `AUTH` without TLS. Only for a port behind a service mesh ' +
      'or a load balancer that terminates TLS.',
  }),
  superUsers: SUPER_USERS,
  oidcIssuers: oidcIssuers(
    'OIDC issuers whose tokens authenticate clients, as the user NAME:SUBJECT ' +
      '(docs/authentication.md#single-sign-on).',
  ),
  adminTokenFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description:
      'A file with the admin token of at least 32 random characters, reread whenever it is ' +
      'needed. The admin API then requires ' +
      '`Authorization: Bearer TOKEN`, and nodes use it to authenticate each other. During a ' +
      'rotation, it has one token on each line (docs/security.md).',
  }),
  auditFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description:
      'The audit log of authentications, denials and changes. Empty: the node log, with ' +
      'category `audit` and level info.',
  }),
};
