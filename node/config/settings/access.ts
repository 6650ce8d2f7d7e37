/** The settings of a node about who may do what. */
import { OPTIONAL_FILE, choice, names, text } from '../kinds.ts';
import { oidcIssuers } from '../oidcIssuers.ts';

export const ACCESS = {
  accessControl: choice({
    default: 'off',
    values: ['off', 'log', 'on'],
    description:
      'Whether ACLs are enforced. on: requests that no ACL allows are rejected. log: they are ' +
      'logged and served. Use the same value on all nodes (docs/security.md).',
  }),
  superUsers: names({
    default: [],
    description: 'Users who bypass all ACLs.',
  }),
  oidcIssuers: oidcIssuers(
    'OIDC issuers whose tokens authenticate clients, as the user NAME:SUBJECT ' +
      '(docs/single-sign-on.md).',
  ),
  adminTokenFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description:
      'A file with the admin API token, reread for each request. With access control on, ' +
      'requests need the header `Authorization: Bearer TOKEN`.',
  }),
  auditFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description:
      'The audit log of authentications, denials and changes. Empty: the node log, with ' +
      'category `audit` and level info.',
  }),
};
