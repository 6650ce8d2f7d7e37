import * as crypto from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { decodeUtf8, encodeUtf8 } from '../base/binary/bytes.ts';
import { fromBase64, toBase64 } from '../base/binary/base64.ts';
import {
  challenge,
  checkProof,
  decoyVerifier,
  isPassword,
  isSignedBy,
  makeVerifier,
  provePassword,
  readScramStart,
  SCRAM_MECHANISMS,
  scramMathOf,
  startScram,
} from './scram.ts';
import type { ScramVerifier } from '../base/access/access.ts';
import type { ScramMechanism } from './scram.ts';

const math = scramMathOf(crypto);
const MECHANISMS = Object.keys(SCRAM_MECHANISMS) as ScramMechanism[];
const VERIFIER_SALT = { salt: encodeUtf8('0123456789abcdef'), iterations: 4096 };

/** Both sides, from the first message to the last. */
function authenticate(mechanism: ScramMechanism, password: string, verifier: ScramVerifier) {
  const mine = startScram('ann', 'clientNonce');
  const server = challenge(mechanism, readScramStart(mine.message), verifier, 'serverNonce');
  const proof = provePassword(math, mechanism, { start: mine, password }, server.message);
  const last = checkProof(math, server, proof.message);
  return { isAccepted: last !== null, isServerProven: last !== null && isSignedBy(proof, last) };
}

const RFC_7677 = {
  mechanism: 'SCRAM-SHA-256',
  nonces: ['rOprNGfwEbeRWgbNEkqO', '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'],
  salt: 'W22ZaJ0SNY7soEsUEjb6gQ==',
  proof: 'dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=',
  signature: '6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
} as const;
/** The same exchange with the other hash function, computed by Python's hashlib. */
const SHA_512 = {
  ...RFC_7677,
  mechanism: 'SCRAM-SHA-512',
  proof: 'gMGXRcevScNtxZ6/8lQYpGtnsNAc3mGcmNomv+xnoOMw+3R2xNJdMNnzMlTN8PPC6wdp6dybEmDYXYTxwnYPJQ==',
  signature:
    'ZQnYEgWQMFmmsM8aQMF0nDDCy/AgCzkwk8CmMZYcMg0vSVlKDanekLtifDSeVGT4+5ZxXnJq199RVG2rR7N7Zw==',
} as const;

test.each([RFC_7677, SHA_512])('the example of RFC 7677 with $mechanism', (example) => {
  const { mechanism, nonces, salt, proof: proofText, signature } = example;
  const start = startScram('user', nonces[0]);
  expect(decodeUtf8(start.message)).toBe(`n,,n=user,r=${nonces[0]}`);

  const verifier = makeVerifier(math, mechanism, 'pencil', {
    salt: fromBase64(salt),
    iterations: 4096,
  });
  const server = challenge(mechanism, readScramStart(start.message), verifier, nonces[1]);
  const nonce = nonces.join('');
  expect(decodeUtf8(server.message)).toBe(`r=${nonce},s=${salt},i=4096`);

  const proof = provePassword(math, mechanism, { start, password: 'pencil' }, server.message);
  expect(decodeUtf8(proof.message)).toBe(`c=biws,r=${nonce},p=${proofText}`);

  const last = checkProof(math, server, proof.message);
  expect(last && decodeUtf8(last)).toBe(`v=${signature}`);
  expect(isSignedBy(proof, last as Uint8Array)).toBe(true);
});

describe.each(MECHANISMS)('%s', (mechanism) => {
  const verifier = makeVerifier(math, mechanism, 'päss=word,', VERIFIER_SALT);

  test('accepts the password, and no other', () => {
    const accepted = { isAccepted: true, isServerProven: true };
    expect(authenticate(mechanism, 'päss=word,', verifier)).toEqual(accepted);
    expect(authenticate(mechanism, 'päss=word', verifier).isAccepted).toBe(false);
    expect(authenticate(mechanism, '', verifier).isAccepted).toBe(false);
    expect(isPassword(math, mechanism, 'päss=word,', verifier)).toBe(true);
    expect(isPassword(math, mechanism, 'pass=word,', verifier)).toBe(false);
  });

  test('a server that does not know the verifier is not trusted', () => {
    const stolen = { ...verifier, serverKey: new Uint8Array(verifier.serverKey.length) };
    expect(authenticate(mechanism, 'päss=word,', stolen)).toEqual({
      isAccepted: true,
      isServerProven: false,
    });
  });

  test('an unknown user gets a challenge that looks like any other', () => {
    const secret = encodeUtf8('secret');
    const decoy = decoyVerifier(math, mechanism, secret, 'ann');
    expect(decoy).toEqual(decoyVerifier(math, mechanism, secret, 'ann'));
    expect(decoy.salt).not.toEqual(decoyVerifier(math, mechanism, secret, 'bob').salt);
    expect(decoy.salt).not.toEqual(decoyVerifier(math, mechanism, encodeUtf8('x'), 'ann').salt);
    const shape = (of: ScramVerifier) =>
      Object.values(of).map((v: number | Uint8Array) => (typeof v === 'number' ? v : v.length));
    expect(shape(decoy)).toEqual(shape(verifier));
    expect(authenticate(mechanism, 'päss=word,', decoy).isAccepted).toBe(false);
  });
});

test('accepts the nonce of librdkafka before 2.6.1, which repeats its prefix', () => {
  const mechanism = 'SCRAM-SHA-256';
  const { salt, iterations } = VERIFIER_SALT;
  const verifier = makeVerifier(math, mechanism, 'pencil', VERIFIER_SALT);
  const start = startScram('ann', 'mine');
  const server = challenge(mechanism, readScramStart(start.message), verifier, 'yours');
  const salted = crypto.pbkdf2Sync('pencil', salt, iterations, 32, 'sha256');
  const key = math.hmac(mechanism, salted, encodeUtf8('Client Key'));
  const answerTo = (nonce: string): Uint8Array | null => {
    const unproven = `c=biws,r=${nonce}`;
    const signed = encodeUtf8(`${start.bare},${server.text},${unproven}`);
    const signature = math.hmac(mechanism, verifier.storedKey, signed);
    const proof = toBase64(key.map((byte, at) => byte ^ signature[at]!));
    return checkProof(math, server, encodeUtf8(`${unproven},p=${proof}`));
  };
  expect(answerTo('minemineyours')).not.toBeNull();
  expect(() => answerTo('othermineyours')).toThrow('does not belong to the first');
});

test('names keep their commas and equals signs', () => {
  const start = startScram('a,b=c', 'nonce');
  expect(decodeUtf8(start.message)).toBe('n,,n=a=2Cb=3Dc,r=nonce');
  expect(readScramStart(start.message).userName).toBe('a,b=c');
  expect(readScramStart(startScram('=2C', 'nonce').message).userName).toBe('=2C');
});

test.each([
  ['y,,n=ann,r=x', 'a client that could bind to a channel'],
  ['n,a=ann,n=ann,r=x', 'the same name twice'],
  ['n,,n=ann,r=x,tokenauth=true', 'an extension, as Kafka clients send'],
])('readScramStart() accepts "%s": %s', (message) => {
  expect(readScramStart(encodeUtf8(message))).toMatchObject({ userName: 'ann', nonce: 'x' });
});

test.each([
  '',
  'n,,n=ann',
  'n,,n=,r=x',
  'n,,n=ann,r=',
  'n,,n=ann,r=x y',
  'n,,n=a=2cnn,r=x',
  'n,a=bob,n=ann,r=x',
  'n,,m=must,n=ann,r=x',
  'p=tls-unique,,n=ann,r=x',
  `n,,n=${'a'.repeat(5000)},r=x`,
])('readScramStart() rejects "%s"', (message) => {
  expect(() => readScramStart(encodeUtf8(message))).toThrow('Cannot authenticate with SCRAM');
});

test.each([
  ['r=mine', 'without a salt'],
  ['r=mine,s=MDEy,i=4096', 'whose nonce adds nothing'],
  ['r=other,s=MDEy,i=4096', 'to another nonce'],
  ['r=mineyours,s=MDEy,i=4095', 'that makes guessing cheap'],
  ['r=mineyours,s=MDEy,i=99999999', 'that takes minutes'],
  ['r=mineyours,s=MDE,i=4096', 'with half a salt'],
])('provePassword() rejects "%s": a challenge %s', (message) => {
  const start = startScram('ann', 'mine');
  const answer = () =>
    provePassword(math, 'SCRAM-SHA-256', { start, password: 'x' }, encodeUtf8(message));
  expect(answer).toThrow(expect.objectContaining({ code: 'MALFORMED' }));
});

test('checkProof() rejects a proof for another challenge, channel or length', () => {
  const mechanism = 'SCRAM-SHA-256';
  const verifier = makeVerifier(math, mechanism, 'pencil', VERIFIER_SALT);
  const start = startScram('ann', 'mine');
  const server = challenge(mechanism, start, verifier, 'yours');
  const proof = provePassword(math, mechanism, { start, password: 'pencil' }, server.message);
  const text = decodeUtf8(proof.message);
  expect(checkProof(math, server, proof.message)).not.toBeNull();
  const malformed = expect.objectContaining({ code: 'MALFORMED' });
  for (const other of [
    text.replace('yours', 'older'),
    text.replace('biws', 'eSws'),
    text.replace(/p=.*/, 'p=MDEy'),
    text.replace(/,p=.*/, ''),
  ]) {
    expect(() => checkProof(math, server, encodeUtf8(other))).toThrow(malformed);
  }
});

test('base64 is strict, and returns every byte', () => {
  const bytes = Uint8Array.from({ length: 256 }, (_, index) => index);
  for (const length of [0, 1, 2, 3, 256]) {
    const some = bytes.subarray(0, length);
    expect(toBase64(some)).toBe(Buffer.from(some).toString('base64'));
    expect(fromBase64(toBase64(some))).toEqual(some);
  }
  for (const text of ['a', 'YQ', 'YQ=', 'YR==', 'Y Q=', '====', 'Y-_=', 'YQ==YQ==']) {
    expect(() => fromBase64(text)).toThrow('Cannot read base64');
  }
});
