/** The settings for TLS (docs/security.md#tls). */
import { parseMappingRules } from '../../../base/certificates/mappingRules.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { OPTIONAL_FILE, choice, names, text } from '../kinds.ts';
import type { Setting } from '../kinds.ts';

const MAPPING_RULES: Setting<string> = {
  default: '',
  range: 'rules such as DEFAULT, URI or RULE:PATTERN/REPLACEMENT/, separated by commas, or empty',
  description:
    'How client certificates name users, like `ssl.principal.mapping.rules` in Kafka. ' +
    'A certificate that matches no rule is rejected. Empty: by the common name (docs/authentication.md).',
  isList: false,
  parse([text = '']) {
    try {
      parseMappingRules(text);
      return { ok: true, value: text.trim() };
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return { ok: false, problem: error.message };
    }
  },
  format: (value) => value,
};

export const TLS = {
  clientTls: choice({
    default: 'off',
    values: ['off', 'optional', 'required'],
    description:
      'TLS on the client port. optional: each client chooses. required: plaintext is rejected.',
  }),
  peerTls: choice({
    default: 'off',
    values: ['off', 'optional', 'required'],
    description:
      'Mutual TLS (mTLS) between nodes. optional: falls back to plaintext for nodes without it. ' +
      'To enable it in a running cluster, do a rolling restart with optional, then one with ' +
      'required.',
  }),
  httpTls: choice({
    default: 'off',
    values: ['off', 'optional', 'required'],
    description:
      'HTTPS for health checks, metrics and the admin API. optional: HTTP and HTTPS on the same port. required: HTTPS only.',
  }),
  tlsCertFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description:
      'The node certificate in PEM, followed by any intermediate CAs. The certificate, key and ' +
      'CA files are reloaded when they change.',
  }),
  tlsKeyFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description: 'The private key of the certificate in PEM, without a password.',
  }),
  tlsCaFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description: 'The CAs that sign node certificates, and by default client certificates, in PEM.',
  }),
  tlsClientCertificates: choice({
    default: 'none',
    values: ['none', 'optional', 'required'],
    description:
      'Whether clients authenticate with a certificate (mTLS). ' +
      'required: clients without one are rejected, which needs `clientTls` required.',
  }),
  tlsClientCaFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description:
      'The CAs that sign client certificates, in PEM. They admit no peers. Empty: `tlsCaFile`.',
  }),
  tlsPrincipalMappingRules: MAPPING_RULES,
  tlsReservedUsers: names({
    default: [],
    description: 'Users that no client certificate may name.',
  }),
  tlsClientUserPrefix: text({
    default: '',
    pattern: /^(?:[a-z0-9-]{1,63}:)?$/,
    range: 'lower-case letters, digits and hyphens followed by a colon, or empty',
    description:
      'Precedes the name that a client certificate gives its user, so that the CA cannot ' +
      'name other kinds of users.',
  }),
};
