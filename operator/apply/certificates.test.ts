import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { X509Certificate } from 'node:crypto';
import net from 'node:net';
import { hostKey, isIp } from '../../base/net/ipAddress.ts';
import { certificateView } from '../observe/certificates.ts';
import { makeAuthority, makeNodeCertificate, renewAuthority } from './certificates.ts';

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

test('a certificate ends with its CA, unless a renewal of that is trusted too', () => {
  const ca = makeAuthority('ca', { fromMs: 0, untilMs: 2000 });
  const renewed = renewAuthority(ca, { fromMs: 0, untilMs: 9000 });
  const content = { name: 'sea', hosts: ['sea'], fromMs: 0, untilMs: 5000 };
  const { certificate, key } = makeNodeCertificate(content, ca);
  const ends = [ca.certificate, ca.certificate + renewed.certificate].map((trusted) => {
    const texts = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': trusted };
    return certificateView('sea', texts, { authority: '', isForPeers: true }).pathUntilMs;
  });
  expect(ends).toEqual([2000, 5000]);
});

test('isIp() agrees with node:net', async () => {
  const unit = fc.constantFrom(':', '::', '.', '0', '256', 'g', 'aB:', '1:2:3:', '192.0.2.1');
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => isIp(text) === (net.isIP(text) !== 0)),
    { numRuns: 5000 },
  );
});
