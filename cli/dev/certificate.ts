/** A self-signed certificate for this machine (RFC 5280), which clients trust as their CA. */
import { generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import {
  bitString,
  integer,
  objectId,
  sequence,
  tagged,
  time,
  utf8,
} from '../../base/certificates/der.ts';

/** Fixed, because a test may have set the clock of this process to any date. */
const VALID_FROM_MS = Date.UTC(2000, 0);
const VALID_UNTIL_MS = Date.UTC(2049, 11);
const ECDSA_SHA256 = '1.2.840.10045.4.3.2';
const COMMON_NAME = '2.5.4.3';
const ALTERNATIVE_NAME = '2.5.29.17';
const TAG = { octets: 0x04, set: 0x31, dnsName: 0x82, ip: 0x87, version: 0xa0, extensions: 0xa3 };

/** Returns a new key and its certificate for `localhost` and 127.0.0.1, in PEM. */
export function localCertificate(): { readonly certificate: string; readonly key: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const algorithm = sequence(objectId(ECDSA_SHA256));
  const name = sequence(tagged(TAG.set, sequence(objectId(COMMON_NAME), utf8('localhost'))));
  const hosts = sequence(
    tagged(TAG.dnsName, Buffer.from('localhost')),
    tagged(TAG.ip, Buffer.of(127, 0, 0, 1)),
  );
  const content = sequence(
    tagged(TAG.version, integer(2)), // version 3
    integer(1, ...randomBytes(8)),
    algorithm,
    name,
    sequence(time(VALID_FROM_MS), time(VALID_UNTIL_MS)),
    name,
    publicKey.export({ type: 'spki', format: 'der' }),
    tagged(
      TAG.extensions,
      sequence(sequence(objectId(ALTERNATIVE_NAME), tagged(TAG.octets, hosts))),
    ),
  );
  const der = sequence(content, algorithm, bitString(sign('sha256', content, privateKey)));
  const lines = Buffer.from(der)
    .toString('base64')
    .replace(/.{64}(?=.)/g, '$&\n');
  return {
    certificate: `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`,
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
