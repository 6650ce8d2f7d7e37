import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { TrustedProxies } from './proxies.ts';

const PROXIES = new TrustedProxies(['10.1.0.0/16', 'fd00::/8', '127.0.0.2']);

function senderOf(peer: string, hops?: string, scheme?: string): string {
  const { remoteAddress, isPrivate } = PROXIES.senderOf({
    socket: { remoteAddress: peer, remotePort: 1 },
    headers: { 'x-forwarded-for': hops, 'x-forwarded-proto': scheme },
  });
  return `${remoteAddress} ${isPrivate ? 'private' : 'plain'}`;
}

test.each([
  ['10.1.0.1', '192.0.2.1', 'https', '192.0.2.1:1 private'],
  ['::ffff:10.1.0.1', '192.0.2.1:55, 10.1.0.2', 'HTTPS', '192.0.2.1:1 private'],
  ['fd00::1', '[2001:db8::1]:55', 'https, http', '2001:db8::1:1 plain'],
  ['10.2.0.1', '192.0.2.1', 'https', '10.2.0.1:1 plain'],
  ['10.1.0.1', '127.0.0.1', undefined, '127.0.0.1:1 plain'],
  ['10.1.0.1', '192.0.2.1, unknown', '', '10.1.0.1:1 plain'],
  ['127.0.0.2', undefined, 'http', '127.0.0.2:1 plain'],
  ['127.0.0.2', undefined, undefined, '127.0.0.2:1 private'],
  ['', '192.0.2.1', 'https', ':1 plain'],
])('a request from %s for %s by %s is %s', (peer, hops, scheme, expected) => {
  expect(senderOf(peer, hops, scheme)).toBe(expected);
});

test('nothing that a client sends changes what the proxy appends', async () => {
  const sent = fc.array(fc.oneof(fc.string(), fc.ipV4(), fc.ipV6(), fc.constant('https')));
  await fc.assert(
    fc.property(sent, (items) => {
      expect(senderOf('10.1.0.1', [...items, '192.0.2.1'].join(), [...items, 'http'].join())).toBe(
        '192.0.2.1:1 plain',
      );
      expect(senderOf('10.1.0.1', items.join())).toMatch(/^[\da-f.:]+ plain$/);
    }),
  );
});

test.each(['ingress', '10.0.0.0/', '10.0.0.0/33', '::/129', '*'])(
  '%s is not a valid range',
  (range) => {
    expect(() => new TrustedProxies([range])).toThrow('httpTrustedProxies');
  },
);
