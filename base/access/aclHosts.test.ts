import { BlockList, isIP } from 'node:net';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { clientHostOf, hostBitsOf, hostProblem } from './aclHosts.ts';

test.each([
  ['10.0.0.7:5', '10.0.0.7'],
  ['::ffff:10.0.0.7:5', '10.0.0.7'],
  ['::1:5', '0:0:0:0:0:0:0:1'],
  ['fe80::0A%eth0:5', 'fe80:0:0:0:0:0:0:a'],
  ['?:0', undefined],
])('the client at %s has the host %s', (address, host) => {
  expect(clientHostOf(address)).toBe(host);
});

test.each([
  '',
  'db.example.com',
  '10.0.0.*',
  '010.0.0.1',
  '10.0.0.0/33',
  '10.0.0.0/',
  '[::1]',
  '::ffff:10.0.0.0/104',
])('%j is not a valid host', (host) => {
  expect(hostProblem(host)).toContain('is not an IP address');
});

test('the advised spelling of an address is accepted, and matches its client', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), (address) => {
      const advised = hostProblem(address)?.split(' as ')[1] ?? address;
      expect([hostProblem(advised), clientHostOf(`${address}:1`)]).toEqual([null, advised]);
    }),
  );
});

test('only IP addresses are parsed', async () => {
  const unit = fc.constantFrom('1', '0', 'f', ':', '::', '.', '/', '1.2.3.4', '256', '1:1:1');
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 7 }), (text) => {
      expect(hostBitsOf(text) === null || isIP(text.split('/')[0]!) !== 0).toBe(true);
    }),
    { numRuns: 5000 },
  );
});

test.each([
  ['ipv4', 4, '.', 32],
  ['ipv6', 8, ':', 128],
] as const)('%s ranges agree with BlockList', async (family, count, separator, bits) => {
  const address = fc
    .array(fc.constantFrom(1, 1, 1, 129), { minLength: count, maxLength: count })
    .map((parts) => parts.join(separator));
  await fc.assert(
    fc.property(address, address, fc.nat(bits), (base, client, length) => {
      const list = new BlockList();
      list.addSubnet(base, length, family);
      expect(hostBitsOf(client)!.startsWith(hostBitsOf(`${base}/${length}`)!)).toBe(
        list.check(client, family),
      );
    }),
  );
});
