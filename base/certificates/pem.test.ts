import { describe, expect, test } from '@jest/globals';
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { encodeUtf8 } from '../binary/bytes.ts';
import { pemBlocks } from './pem.ts';
import { makeCertificate } from '../testing/certificates.ts';

const authority = makeCertificate({ name: 'authority' });
const node = makeCertificate({ name: 'node', issuer: authority });
const chain = `${node.certificate}${authority.certificate}`;

function namesIn(bytes: Uint8Array): string[] {
  return pemBlocks('certificate', 'F', bytes).map((each) => new X509Certificate(each).subject);
}

describe('pemBlocks()', () => {
  const all = ['CN=node', 'CN=authority'];
  test.each([
    ['a chain', encodeUtf8(chain)],
    ['line ends of Windows', encodeUtf8(chain.replaceAll('\n', '\r\n'))],
    ['line ends of an old Mac', encodeUtf8(chain.replaceAll('\n', '\r'))],
    ['a byte order mark', encodeUtf8(`\ufeff${chain}`)],
    ['UTF-16', new Uint8Array(Buffer.from(`\ufeff${chain}`, 'utf16le'))],
    ['text around and spaces', encodeUtf8(`Subject: x\n${chain.replaceAll('\n', ' \n  ')}\nend`)],
    ['a key between them', encodeUtf8(`${node.certificate}${node.key}${authority.certificate}`)],
  ])('reads %s', (_, bytes) => {
    expect(namesIn(bytes)).toEqual(all);
  });

  test('reads the key of a file with both', () => {
    const [key = ''] = pemBlocks('key', 'F', encodeUtf8(`${chain}${node.key}`));
    expect(createPrivateKey(key).asymmetricKeyType).toBe('ec');
  });

  const encrypted = createPrivateKey(node.key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase: 'secret',
  });
  test.each([
    ['key', node.certificate, 'it only has a CERTIFICATE: are two files swapped?'],
    ['certificate', node.key, 'it only has a PRIVATE KEY: are two files swapped?'],
    ['certificate', ' \n', 'it is empty'],
    ['certificate', node.certificate.slice(0, 200), 'its end is missing'],
    ['certificate', 'hello', 'it is not in PEM, which has a line "-----BEGIN ..."'],
    ['certificate', '0\u0003', 'it is in DER, not in PEM: convert it with openssl (-inform der)'],
    ['key', encrypted, 'it is protected by a password; write it without one'],
  ] as const)('names the file and what is wrong with a %s', (kind, text, why) => {
    expect(() => pemBlocks(kind, '/etc/tls/F', encodeUtf8(text))).toThrow(why);
    expect(() => pemBlocks(kind, '/etc/tls/F', encodeUtf8(text))).toThrow('/etc/tls/F');
  });
});
