/** How clients authenticate: in `spec.security`, and for each external listener. */
import { Type } from '@sinclair/typebox';
import { MECHANISMS } from '../../../base/access/logins.ts';
import { described, formed, listOf, object, objectName, oneOf } from './fields.ts';

export const TLS_MODES = ['Disabled', 'Optional', 'Required'] as const;
const RULE = String.raw`(DEFAULT|CN|URI|(RULE|URI):((\\.|[^\\/])*/){2}[LU]?)`;

export const authentication = object(
  {
    required: described(
      'Rejects clients without a password, a token or a certificate.',
      Type.Boolean(),
    ),
    mechanisms: Type.Optional(
      described(
        'How clients may authenticate. Without CERTIFICATE, a client certificate is verified but names no user. Default: all.',
        listOf(oneOf(MECHANISMS), MECHANISMS.length),
      ),
    ),
    allowPlaintext: Type.Optional(
      described(
        'Accepts PLAIN and OAUTHBEARER without TLS, behind a service mesh or a load balancer that terminates it.',
        Type.Boolean(),
      ),
    ),
  },
  [{ rule: 'self.required || !has(self.mechanisms)', message: 'mechanisms needs required: true' }],
);

export const principalMappingRules = Type.Optional(
  described(
    "How certificates of clientCaSecretName name users, like Kafka's ssl.principal.mapping.rules. These names have no certificate: prefix.",
    formed({
      maxLength: 2048,
      pattern: String.raw`^\s*(${RULE}\s*(,\s*|$))+$`,
      words: 'rules such as DEFAULT, URI or RULE:PATTERN/REPLACEMENT/, separated by commas',
    }),
  ),
);

const isOn = (field: string): string => `(has(${field}) && ${field} != 'Disabled')`;
const IS_PRIVATE = `${isOn('self.tls')} || (has(self.authentication.allowPlaintext) && self.authentication.allowPlaintext)`;

export const listenerSecurity = object(
  {
    tls: Type.Optional(described('TLS on this listener.', oneOf(TLS_MODES))),
    clientCertificates: Type.Optional(
      described('Whether clients show a certificate (mTLS).', oneOf(TLS_MODES)),
    ),
    clientCaSecretName: Type.Optional(
      described(
        "A Secret whose ca.crt has the CAs for this listener's client certificates, instead of the cluster's. Unless the listener has principalMappingRules, its users' names begin with certificate-LISTENER:.",
        objectName(),
      ),
    ),
    principalMappingRules,
    authentication: Type.Optional(
      described('Replaces spec.security.authentication as a whole.', authentication),
    ),
  },
  [
    {
      rule: `!${isOn('self.clientCertificates')} || (has(self.tls) && self.tls in ['Required', self.clientCertificates])`,
      message: 'clientCertificates needs tls, and if Required, tls: Required',
    },
    {
      rule: `!has(self.clientCaSecretName) || ${isOn('self.clientCertificates')}`,
      message: 'clientCaSecretName needs clientCertificates',
    },
    {
      rule: `!has(self.authentication) || !has(self.authentication.mechanisms) || self.authentication.mechanisms.exists(each, each in ['SCRAM-SHA-256', 'SCRAM-SHA-512'] || (each == 'CERTIFICATE' ? ${isOn('self.clientCertificates')} : (${IS_PRIVATE})))`,
      message:
        'no mechanism is usable: PLAIN and OAUTHBEARER need tls or allowPlaintext, and CERTIFICATE needs clientCertificates',
    },
  ],
);

/** `self.security` must meet a need if the security of any listener `it` meets a condition. */
function needed(condition: string, need: string): string {
  return `!(${anyListener(condition)}) || (has(self.security) && (${need}))`;
}

function anyListener(condition: string): string {
  return `has(self.listeners) && has(self.listeners.external) && self.listeners.external.exists(it, has(it.security) && ${condition})`;
}

/** Whether the client port has TLS, by `tls.clients` or its default. */
export function hasClientTls(security: string): string {
  const clients = `${security}.tls.clients`;
  return `(has(${security}.tls) && has(${clients}) ? ${clients} != 'Disabled' : ${hasAcls(security)})`;
}

/** Whether access control is on, by `accessControl` or its default. */
export function hasAcls(security: string): string {
  return `(!has(${security}.accessControl) || ${security}.accessControl != 'Disabled')`;
}

const HAS_CLIENT_CA = 'has(self.security.tls) && has(self.security.tls.clientCaSecretName)';
const LACKS_OWN_CA = '!has(it.security.clientCaSecretName)';

/** Rules of the whole spec. */
export const LISTENER_NEEDS = [
  {
    rule: `!(${anyListener(isOn('it.security.tls'))}) || !has(self.security) || ${hasClientTls('self.security')}`,
    message: 'a listener with tls needs security.tls.clients: Optional or Required',
  },
  {
    rule: needed(
      `${isOn('it.security.clientCertificates')} && ${LACKS_OWN_CA}`,
      `(${HAS_CLIENT_CA}) || (has(self.security.tls) && has(self.security.tls.clientCertificates) && self.security.tls.clientCertificates)`,
    ),
    message:
      'a listener with clientCertificates needs its own clientCaSecretName, or clientCertificates or clientCaSecretName in security.tls',
  },
  {
    rule: needed(`has(it.security.principalMappingRules) && ${LACKS_OWN_CA}`, HAS_CLIENT_CA),
    message:
      'a listener with principalMappingRules needs clientCaSecretName, its own or in security.tls',
  },
  {
    rule: needed(
      "has(it.security.authentication) && has(it.security.authentication.mechanisms) && 'OAUTHBEARER' in it.security.authentication.mechanisms",
      'has(self.security.serviceAccountTokens) || (has(self.security.oidcIssuers) && size(self.security.oidcIssuers) > 0)',
    ),
    message:
      'a listener with OAUTHBEARER needs security.oidcIssuers or security.serviceAccountTokens',
  },
];
