/**
 * Certificates for tests, recreated in each run: X.509 in DER (RFC 5280), with keys and signatures
 * of node:crypto. Unlike those of a program, they may have any dates.
 */
import { createPrivateKey, generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { bitString, integer, objectId, sequence, tagged, time, utf8 } from '../certificates/der.ts';

const DAY_MS = 86_400_000;
const ECDSA_SHA256 = '1.2.840.10045.4.3.2';
const COMMON_NAME = '2.5.4.3';
const BASIC_CONSTRAINTS = '2.5.29.19';
const ALTERNATIVE_NAME = '2.5.29.17';
const EXTENDED_KEY_USAGE = '2.5.29.37';
const PURPOSES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const;

export interface TestCertificate {
  readonly name: string;
  /** PEM. */
  readonly certificate: string;
  readonly key: string;
}

export interface CertificateOptions {
  readonly name: string;
  /** In DER, for a subject other than `name`. */
  readonly subject?: Uint8Array;
  /** Without one, it signs itself, and is an authority. */
  readonly issuer?: TestCertificate;
  /** Whether it may sign others in spite of an issuer. */
  readonly isAuthority?: boolean;
  /** Host names, IPv4 addresses, e-mail addresses and URIs. */
  readonly hosts?: readonly string[];
  /** Without them, all. */
  readonly purposes?: readonly (keyof typeof PURPOSES)[];
  /** From now; negative: it has expired. */
  readonly validDays?: number;
}

/** Makes a key and its certificate. */
export function makeCertificate(options: CertificateOptions): TestCertificate {
  const { name, issuer, validDays = 1 } = options;
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const algorithm = sequence(objectId(ECDSA_SHA256));
  const nowMs = Date.now();
  const endMs = nowMs + validDays * DAY_MS;
  const content = sequence(
    tagged(0xa0, integer(2)), // version 3
    integer(1, ...randomBytes(8)),
    algorithm,
    nameOf(issuer?.name ?? name),
    sequence(time(Math.min(nowMs, endMs) - DAY_MS), time(endMs)),
    options.subject ?? nameOf(name),
    publicKey.export({ type: 'spki', format: 'der' }),
    tagged(0xa3, sequence(...extensionsOf(options))),
  );
  const signer: KeyObject = issuer === undefined ? privateKey : createPrivateKey(issuer.key);
  const signature = sign('sha256', content, signer);
  const der = Buffer.from(sequence(content, algorithm, bitString(signature)));
  const lines = der.toString('base64').replace(/.{64}(?=.)/g, '$&\n');
  const certificate = `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`;
  return { name, certificate, key };
}

/** The settings of a node, or of a client, for files with these contents. */
export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

/** Writes the files of one side to a directory, over those that are there. */
export function writeCertificate(
  directory: string,
  { certificate, key }: TestCertificate,
  authority: TestCertificate,
): CertificateFiles {
  fs.mkdirSync(directory, { recursive: true });
  const write = (name: string, content: string): string => {
    const file = path.join(directory, name);
    fs.writeFileSync(file, content);
    return file;
  };
  return {
    certFile: write('tls.crt', certificate),
    keyFile: write('tls.key', key),
    caFile: write('ca.crt', authority.certificate),
  };
}

function extensionsOf(options: CertificateOptions): Uint8Array[] {
  const { issuer, isAuthority = issuer === undefined, hosts = [], purposes } = options;
  const constraints = isAuthority ? [tagged(0x01, Buffer.of(0xff))] : [];
  const extensions = [extension(BASIC_CONSTRAINTS, sequence(...constraints))];
  if (hosts.length > 0) {
    extensions.push(extension(ALTERNATIVE_NAME, sequence(...hosts.map(alternativeName))));
  }
  if (purposes !== undefined) {
    const ids = purposes.map((purpose) => objectId(PURPOSES[purpose]));
    extensions.push(extension(EXTENDED_KEY_USAGE, sequence(...ids)));
  }
  return extensions;
}

function alternativeName(host: string): Uint8Array {
  if (host.includes('://')) return tagged(0x86, Buffer.from(host));
  if (host.includes('@')) return tagged(0x81, Buffer.from(host));
  const isAddress = /^[\d.]+$/.test(host);
  return isAddress
    ? tagged(0x87, Buffer.from(host.split('.').map(Number)))
    : tagged(0x82, Buffer.from(host));
}

function extension(id: string, value: Uint8Array): Uint8Array {
  return sequence(objectId(id), tagged(0x04, value));
}

function nameOf(commonName: string): Uint8Array {
  const part = sequence(objectId(COMMON_NAME), utf8(commonName));
  return sequence(tagged(0x31, part));
}

const ATTRIBUTES: Readonly<Record<string, string>> = {
  CN: COMMON_NAME,
  O: '2.5.4.10',
  OU: '2.5.4.11',
};

/** Encodes a subject that is written as for openssl: `/O=Acme/CN=shop`. */
export function encodeSubject(text: string): Uint8Array {
  const pairs = text
    .split('/')
    .slice(1)
    .map((pair) => pair.split('='));
  return sequence(
    ...pairs.map(([key = '', value = '']) =>
      tagged(0x31, sequence(objectId(ATTRIBUTES[key] ?? key), utf8(value))),
    ),
  );
}
