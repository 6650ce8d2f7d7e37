import { expect, test } from '@jest/globals';
import { ModelCluster } from '../plan/testing/model.ts';
import { environmentOf } from './environment.ts';
import { networkPolicy } from './policies.ts';

const { cluster: model } = new ModelCluster(3).observe();
const clusterWith = (spec: object) => ({
  ...model,
  metadata: { ...model.metadata, name: 'w', namespace: 'n' },
  spec: { ...model.spec, ...spec },
});

test('only httpApi turns the API on, also for the names of the admin Service', () => {
  const variables = (config: object) =>
    environmentOf(clusterWith({ config })).filter(({ name }) => /HTTP_(API|ALLOWED)/.test(name));
  expect(variables({})).toEqual([]);
  expect(variables({ httpApi: true, httpAllowedHosts: ['ui.example'] })).toEqual([
    {
      name: 'WALRUS_HTTP_ALLOWED_HOSTS',
      value: 'w-admin,w-admin.n,w-admin.n.svc,w-admin.n.svc.cluster.local,ui.example',
    },
    { name: 'WALRUS_HTTP_API', value: 'true' },
  ]);
});

test('only httpNamespaces opens the http port to applications', () => {
  const policy = (spec: object) => JSON.stringify(networkPolicy(clusterWith(spec), {}));
  expect(policy({ config: { httpApi: true } })).toBe(policy({}));
  expect(policy({ security: { httpNamespaces: ['shop'] } })).toMatch(
    /"port":9191.*"values":\["shop"\]/,
  );
});

test("an issuer's options reach the nodes", () => {
  const issuer = {
    name: 'corp',
    url: 'https://sso.example',
    audience: 'w/use',
    audienceClaim: 'scope',
    groupsClaim: 'g',
    clientId: 'ui',
    scopes: 'openid w/use',
    tokenOrigin: 'https://t.test',
  };
  const variables = environmentOf(clusterWith({ security: { oidcIssuers: [issuer] } }));
  expect(variables).toContainEqual({
    name: 'WALRUS_OIDC_ISSUERS',
    value:
      'name=corp;url=https://sso.example;audience=w/use;userClaim=sub;audienceClaim=scope;' +
      'groupsClaim=g;clientId=ui;scopes=openid w/use;tokenOrigin=https://t.test',
  });
});
