import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { proxyFromEnvironment } from './proxy.ts';

const PROXY = 'http://proxy:3128';

function isProxied(server: string, noProxy: string): boolean {
  const env = { HTTPS_PROXY: PROXY, NO_PROXY: noProxy };
  return proxyFromEnvironment(new URL(server), env) === PROXY;
}

describe('proxyFromEnvironment()', () => {
  test.each([
    [{ HTTPS_PROXY: PROXY }, PROXY],
    [{ https_proxy: ' proxy:3128 ' }, PROXY],
    [{ HTTPS_PROXY: 'socks5://proxy:1080' }, 'socks5://proxy:1080'],
    [{ HTTP_PROXY: PROXY }, null],
    [{ HTTPS_PROXY: '' }, null],
    [{ HTTPS_PROXY: PROXY, no_proxy: 'kube.example.com' }, null],
    // In a pod of that Kubernetes.
    [{ HTTPS_PROXY: PROXY, KUBERNETES_SERVICE_HOST: 'kube.example.com' }, null],
  ])('%j leads to %j', (env, proxy) => {
    expect(proxyFromEnvironment(new URL('https://kube.example.com:6443'), env)).toBe(proxy);
  });

  test.each([
    ['https://kube.example.com:6443', 'example.com'],
    ['https://kube.example.com:6443', ' other , .EXAMPLE.com'],
    ['https://kube.example.com:6443', '*.example.com'],
    ['https://kube.example.com:6443', 'kube.example.com:6443'],
    ['https://kube.example.com', 'kube.example.com:443'],
    ['https://kube.example.com', '*'],
    ['https://10.1.2.3', '10.0.0.0/8'],
    ['https://10.1.2.3', '10.1.2.3'],
    ['https://[fd00::1]:6443', 'fd00::/16'],
    ['https://[fd00::1]:6443', 'fd00::1'],
    ['https://[fd00::1]:6443', '[fd00::1]:6443'],
    ['https://127.0.0.1:6443', ''],
    ['https://[::1]:6443', ''],
    ['https://localhost:6443', ''],
  ])('%s is reached directly with NO_PROXY=%s', (server, noProxy) => {
    expect(isProxied(server, noProxy)).toBe(false);
  });

  test.each([
    ['https://kube.example.com:6443', ''],
    ['https://kube.example.com:6443', 'ample.com,kube'],
    ['https://kube.example.com:6443', 'kube.example.com:443'],
    ['https://example.com', '.example.com'],
    ['https://11.1.2.3', '10.0.0.0/8,10.0.0.0/99,/8,11.1.2.3/x'],
    ['https://kube.example.com', '0.0.0.0/0'],
  ])('%s is proxied with NO_PROXY=%s', (server, noProxy) => {
    expect(isProxied(server, noProxy)).toBe(true);
  });

  test('accepts any value of NO_PROXY', async () => {
    const part = fc.constantFrom('10.0.0.1', '/', ':', '[', ']', '::', '.', '*', 'a', '8', ',');
    const text = fc.array(part, { maxLength: 8 }).map((parts) => parts.join(''));
    const check = fc.property(text, (noProxy) => {
      expect(typeof isProxied('https://10.0.0.1', noProxy)).toBe('boolean');
    });
    await fc.assert(check, { numRuns: 1000 });
  });
});
