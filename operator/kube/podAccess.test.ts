import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { podAccess } from './podAccess.ts';

const IN_POD = { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '443' };
let folder = '';

beforeAll(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-pod-'));
  fs.writeFileSync(path.join(folder, 'ca.crt'), 'authority');
  fs.writeFileSync(path.join(folder, 'token'), 'first');
});
afterAll(() => fs.rmSync(folder, { recursive: true }));

test('a pod uses its service account, with the current token', async () => {
  const access = podAccess({ ...IN_POD, HOME: '/nowhere' }, folder);
  expect(access?.getCurrentCluster()?.server).toBe('https://[fd00::1]:443');
  for (const token of ['first', 'second']) {
    fs.writeFileSync(path.join(folder, 'token'), token);
    const options = { headers: { Accept: 'application/json' } };
    await access?.applyToHTTPSOptions(options);
    const headers = { Accept: 'application/json', Authorization: `Bearer ${token}` };
    expect(options).toEqual({ ca: 'authority', headers });
  }
});

test('a kubeconfig takes precedence, and outside of a pod there is no service account', () => {
  fs.mkdirSync(path.join(folder, '.kube'));
  fs.writeFileSync(path.join(folder, '.kube', 'config'), '');
  expect(podAccess({ ...IN_POD, KUBECONFIG: '/some/file' }, folder)).toBeNull();
  expect(podAccess({ ...IN_POD, HOME: folder }, folder)).toBeNull();
  expect(podAccess(IN_POD, path.join(folder, 'missing'))).toBeNull();
  expect(podAccess({}, folder)).toBeNull();
});
