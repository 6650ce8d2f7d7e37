/** Specs with required logins and secured listeners, and why the API server rejects some. */
const TLS = { clients: 'Optional', clientCaSecretName: 'company' };
const MTLS = { tls: 'Required', clientCertificates: 'Required' };
const RULES = { principalMappingRules: 'RULE:^CN=(.*?),OU=a\\/b$/$1/L,\nURI, DEFAULT\n' };
const OUTSIDE = { name: 'outside', type: 'NodePort', port: 9094, externalTrafficPolicy: 'Local' };

function only(...mechanisms: string[]): object {
  return { authentication: { required: true, mechanisms } };
}

function listener(own: object, security: object = {}): Record<string, object> {
  return { security, listeners: { external: [{ ...OUTSIDE, security: own }] } };
}

export const LOGIN_CREATIONS = [
  {
    spec: {
      security: {
        accessControl: 'Log',
        aclSemantics: 'Kafka',
        superUsers: ['CN=a,O=b'],
        tls: { ...TLS, ...RULES },
        ...only('SCRAM-SHA-256'),
      },
    },
  },
  { spec: listener({ ...MTLS, ...RULES, ...only('CERTIFICATE') }, { tls: TLS }) },
  {
    spec: listener({
      authentication: { required: true, mechanisms: ['PLAIN'], allowPlaintext: true },
    }),
  },
  { spec: { security: only('SCRAM-SHA-256') } },
  {
    spec: { security: { accessControl: 'Disabled', ...only('SCRAM-SHA-256') } },
    refusal: 'required authentication needs accessControl',
  },
  {
    spec: { security: { accessControl: 'Log', ...only('PLAIN') } },
    refusal: 'authentication.mechanisms needs SCRAM-SHA-256',
  },
  { spec: { security: { tls: RULES } }, refusal: 'principalMappingRules needs clientCaSecretName' },
  {
    spec: { security: { tls: { ...TLS, principalMappingRules: 'RULE:a/b' } } },
    refusal: 'must be rules such as',
  },
  {
    spec: listener({ authentication: { required: false, mechanisms: ['SCRAM-SHA-512'] } }),
    refusal: 'mechanisms needs required',
  },
  {
    spec: listener({ ...MTLS, tls: 'Optional' }, { tls: TLS }),
    refusal: 'clientCertificates needs tls',
  },
  { spec: listener(only('PLAIN', 'CERTIFICATE')), refusal: 'no mechanism is usable' },
  { spec: listener({ tls: 'Required' }) },
  { spec: { listeners: { external: [{ ...OUTSIDE, security: { tls: 'Required' } }] } } },
  { spec: listener({ tls: 'Required' }, { accessControl: 'Disabled', tls: TLS }) },
  ...[{ accessControl: 'Disabled' }, { tls: { clients: 'Disabled' } }].map((security) => ({
    spec: listener({ tls: 'Required' }, security),
    refusal: 'a listener with tls needs',
  })),
  {
    spec: listener(MTLS, { tls: { clients: 'Optional' } }),
    refusal: 'a listener with clientCertificates needs',
  },
  {
    spec: listener(
      { ...MTLS, ...RULES, clientCaSecretName: 'partners' },
      { tls: { clients: 'Optional' } },
    ),
  },
  {
    spec: listener({ tls: 'Required', clientCaSecretName: 'partners' }, { tls: TLS }),
    refusal: 'clientCaSecretName needs clientCertificates',
  },
  { spec: listener(RULES), refusal: 'a listener with principalMappingRules needs' },
  {
    spec: listener(only('SCRAM-SHA-512', 'OAUTHBEARER')),
    refusal: 'a listener with OAUTHBEARER needs',
  },
  {
    spec: { listeners: { external: [{ ...OUTSIDE, type: 'ClusterIP' }] } },
    refusal: 'externalTrafficPolicy needs',
  },
];
