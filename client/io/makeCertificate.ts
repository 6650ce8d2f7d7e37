/**
 * Makes X.509 certificates (RFC 5280), for the operator and for local clusters. The cryptography is
 * that of node:crypto.
 */
import {
  X509Certificate,
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
} from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { assert } from '../../base/assert.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import {
  bitString,
  integer,
  objectId,
  sequence,
  tagged,
  time,
  utf8,
} from '../../base/certificates/der.ts';
import { ipBytes } from '../../base/net/ipAddress.ts';

/** A certificate and its private key, in PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

interface Content extends Validity {
  readonly name: string;
  readonly extensions: readonly Uint8Array[];
}

const ECDSA_SHA256 = '1.2.840.10045.4.3.2';
const COMMON_NAME = '2.5.4.3';
const EXTENSIONS = {
  subjectKey: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeName: '2.5.29.17',
  constraints: '2.5.29.19',
  authorityKey: '2.5.29.35',
  extendedKeyUsage: '2.5.29.37',
} as const;
const SERIAL_BYTES = 16;
const KEY_ID_BYTES = 20;
export const TRUE = tagged(0x01, Uint8Array.of(0xff));

/** Makes a new key and its certificate. @param issuer - null: it signs itself. */
export function issue(content: Content, issuer: KeyPair | null): KeyPair {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return certify(content, privateKey, issuer);
}

/** Makes another certificate for the name and the key of an authority that was made here. */
export function reissue(content: Omit<Content, 'name'>, authority: KeyPair): KeyPair {
  const name = commonNameOf(new X509Certificate(authority.certificate));
  return certify({ ...content, name }, createPrivateKey(authority.key), null);
}

function certify(content: Content, privateKey: KeyObject, issuer: KeyPair | null): KeyPair {
  const { name, fromMs, untilMs, extensions } = content;
  const publicKey = createPublicKey(privateKey);
  const subjectKey = publicKey.export({ type: 'spki', format: 'der' });
  const by = issuer === null ? null : new X509Certificate(issuer.certificate);
  const issuerKey = by?.publicKey.export({ type: 'spki', format: 'der' }) ?? subjectKey;
  const algorithm = sequence(objectId(ECDSA_SHA256));
  const signed = sequence(
    tagged(0xa0, integer(2)), // version 3
    integer(1, ...randomBytes(SERIAL_BYTES - 1)),
    algorithm,
    nameOf(by === null ? name : commonNameOf(by)),
    sequence(time(fromMs), time(untilMs)),
    nameOf(name),
    subjectKey,
    tagged(
      0xa3,
      sequence(
        ...extensions,
        extension('subjectKey', tagged(0x04, keyId(subjectKey))),
        extension('authorityKey', sequence(tagged(0x80, keyId(issuerKey)))),
      ),
    ),
  );
  const signer: KeyObject = issuer === null ? privateKey : createPrivateKey(issuer.key);
  const der = sequence(signed, algorithm, bitString(sign('sha256', signed, signer)));
  const made = new X509Certificate(der);
  const { publicKey: expected } = by ?? made;
  assert(made.checkIssued(by ?? made) && made.verify(expected), 'its issuer has signed it');
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
  return { certificate: made.toString(), key };
}

/** Of an authority that was made here: it has no other name. */
function commonNameOf({ subject }: X509Certificate): string {
  return subject.replace(/^CN=/, '');
}

function nameOf(commonName: string): Uint8Array {
  const part = sequence(objectId(COMMON_NAME), utf8(commonName));
  return sequence(tagged(0x31, part));
}

export function extension(
  name: keyof typeof EXTENSIONS,
  value: Uint8Array,
  { isCritical = false } = {},
): Uint8Array {
  const critical = isCritical ? [TRUE] : [];
  return sequence(objectId(EXTENSIONS[name]), ...critical, tagged(0x04, value));
}

/** RFC 7093, section 2, method 4. */
function keyId(key: Uint8Array): Uint8Array {
  return createHash('sha256').update(key).digest().subarray(0, KEY_ID_BYTES);
}

/** @param hosts - DNS names, also with a wildcard, and IP addresses. */
export function hostsExtension(hosts: readonly string[]): Uint8Array {
  const names = hosts.map((host) => {
    const address = ipBytes(host);
    return address === null
      ? tagged(0x82, encodeUtf8(host))
      : tagged(0x87, Uint8Array.from(address));
  });
  return extension('alternativeName', sequence(...names));
}
