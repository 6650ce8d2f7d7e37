import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { X509Certificate } from 'node:crypto';
import net from 'node:net';
import { hostKey, isIp } from '../../base/net/ipAddress.ts';
import { certificateView } from '../observe/certificates.ts';
import { makeAuthority, makeNodeCertificate } from './certificates.ts';

test('a certificate is valid for its IP addresses, and the operator reads the same ones back', async () => {
  const validity = { fromMs: 0, untilMs: 1000 };
  const ca = makeAuthority('ca', validity);
  const addresses = await fc.sample(fc.oneof(fc.ipV4(), fc.ipV6()), { numRuns: 100 });
  const hosts = ['sea.example.com', ...addresses];
  const { certificate, key } = makeNodeCertificate({ name: 'sea', hosts, ...validity }, ca);
  const parsed = new X509Certificate(certificate);
  expect(addresses.map((address) => parsed.checkIP(address))).toEqual(addresses);
  const texts = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca.certificate };
  const { names } = certificateView('sea', texts, { authority: '', isForPeers: true });
  expect(names.map(hostKey)).toEqual(hosts.map(hostKey));
});

test('isIp() agrees with node:net', async () => {
  const unit = fc.constantFrom(':', '::', '.', '0', '256', 'g', 'aB:', '1:2:3:', '192.0.2.1');
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => isIp(text) === (net.isIP(text) !== 0)),
    { numRuns: 5000 },
  );
});
