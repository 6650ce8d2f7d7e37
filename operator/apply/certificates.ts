/** Makes the certificates of clusters: a CA for each, one for its nodes, and those of users. */
import { bitString, integer, objectId, sequence } from '../../base/certificates/der.ts';
import {
  TRUE,
  extension,
  hostsExtension,
  issue,
  reissue,
} from '../../client/io/makeCertificate.ts';
import type { KeyPair, Validity } from '../../client/io/makeCertificate.ts';

const SERVER = '1.3.6.1.5.5.7.3.1';
const CLIENT = '1.3.6.1.5.5.7.3.2';

/** Makes an authority that signs certificates of nodes, but no other authorities. */
export function makeAuthority(name: string, validity: Validity): KeyPair {
  return issue({ name, ...validity, extensions: authorityExtensions() }, null);
}

/** Keeps its name and key, so that either of its certificates verifies whatever it has signed. */
export function renewAuthority(authority: KeyPair, validity: Validity): KeyPair {
  return reissue({ ...validity, extensions: authorityExtensions() }, authority);
}

function authorityExtensions(): readonly Uint8Array[] {
  return [
    extension('constraints', sequence(TRUE, integer(0)), { isCritical: true }),
    // keyCertSign and cRLSign
    extension('keyUsage', bitString(Uint8Array.of(0x06), 1), { isCritical: true }),
  ];
}

/**
 * Makes the certificate that all nodes of a cluster show, as servers and as clients of each other.
 *
 * @param hosts - DNS names, also with a wildcard, and IP addresses.
 */
export function makeNodeCertificate(
  { name, hosts, ...validity }: Validity & { name: string; hosts: readonly string[] },
  authority: KeyPair,
): KeyPair {
  const extensions = [
    extension('constraints', sequence(), { isCritical: true }),
    // digitalSignature
    extension('keyUsage', bitString(Uint8Array.of(0x80), 7), { isCritical: true }),
    extension('extendedKeyUsage', sequence(objectId(SERVER), objectId(CLIENT))),
    hostsExtension(hosts),
  ];
  return issue({ name, ...validity, extensions }, authority);
}

/** Makes a user's certificate. It is for clients only and has no hosts, so it is never a node's. */
export function makeClientCertificate(
  content: Validity & { name: string },
  authority: KeyPair,
): KeyPair {
  const extensions = [
    extension('constraints', sequence(), { isCritical: true }),
    extension('keyUsage', bitString(Uint8Array.of(0x80), 7), { isCritical: true }),
    extension('extendedKeyUsage', sequence(objectId(CLIENT))),
  ];
  return issue({ ...content, extensions }, authority);
}
