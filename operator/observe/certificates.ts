/**
 * Facts about the certificates in Secrets. They are read again with every pass, so what was found
 * for the same texts is kept: to parse and to verify them is most of the work of a quiet operator.
 */
import { X509Certificate, createHash } from 'node:crypto';
import { messageOf } from '../../base/errors.ts';
import { isIssuer, readTlsFiles, trustProblem } from '../../client/io/tlsFiles.ts';
import { TRUSTED_SINCE_ANNOTATION } from '../api/certificates.ts';
import type { AuthorityView, CertificateView, IssuedView, Validity } from './types.ts';

/** How many Secrets are remembered. */
const REMEMBERED_MAX = 1000;
const ID_LENGTH = 16;

type Texts = Readonly<Record<string, string>>;

interface Found extends CertificateView {
  /** Its extended key usage does not allow a client to show it. */
  readonly isForServersOnly: boolean;
}

const CLIENT_PURPOSE = '1.3.6.1.5.5.7.3.2';
const FOR_SERVERS_ONLY =
  'it is for servers only, and nodes are also clients of each other. Add the usage client auth';
const UNKNOWN = {
  fromMs: 0,
  untilMs: 0,
  pathUntilMs: 0,
  names: [],
  isOfAuthority: false,
  trustsAuthority: false,
  trustsOthers: false,
};

/** By a digest of the texts, so that no key stays in memory. */
function remembered<T>(find: (name: string, texts: Texts, authority: string) => T): typeof find {
  const known = new Map<string, T>();
  return (name, texts, authority) => {
    const digest = createHash('sha256').update(JSON.stringify([name, texts, authority]));
    const id = digest.digest('base64');
    const found = known.get(id) ?? find(name, texts, authority);
    // The ones that are in use come last.
    known.delete(id);
    known.set(id, found);
    for (const oldest of known.keys()) {
      if (known.size <= REMEMBERED_MAX) break;
      known.delete(oldest);
    }
    return found;
  };
}

/**
 * @param name - Of the Secret, for messages.
 * @param authority - The operator's own certificate authority in PEM; '' if there is none.
 * @param isForPeers - Nodes show it to each other.
 */
export function certificateView(
  name: string,
  texts: Texts,
  { authority, isForPeers }: { readonly authority: string; readonly isForPeers: boolean },
): CertificateView {
  const { isForServersOnly, ...view } = foundIn(name, texts, authority);
  const isRefused = view.problem === null && isForPeers && isForServersOnly;
  return isRefused ? { ...view, problem: FOR_SERVERS_ONLY } : view;
}

const foundIn = remembered<Found>((name, texts, authority) => {
  const signer = parsed(authority);
  try {
    const files = { certFile: 'tls.crt', keyFile: 'tls.key', caFile: 'ca.crt' };
    const material = readTlsFiles(files, (key) => {
      const text = texts[key] ?? '';
      if (text === '') throw new Error(`the Secret ${name} has no ${key}`);
      return Buffer.from(text);
    });
    const { chain, authorities } = material;
    const untrusted = trustProblem(material, files.caFile);
    const [own] = chain;
    if (own === undefined) throw new Error(`the Secret ${name} has no certificate`);
    const purposes = own.keyUsage as readonly string[] | undefined; // undefined: all
    return {
      ...validityOf(own),
      pathUntilMs: pathEndOf(own, [...chain, ...authorities]),
      isForServersOnly: purposes?.includes(CLIENT_PURPOSE) === false,
      names: (own.subjectAltName ?? '')
        .split(', ')
        .flatMap((each) => each.split(/^(?:DNS|IP Address):/)[1] ?? []),
      problem: untrusted === null ? null : `it ${untrusted}`,
      isOfAuthority: signer !== null && isIssuer(signer, own),
      trustsAuthority: authorities.some(({ raw }) => signer?.raw.equals(raw) === true),
      trustsOthers: authorities.some(
        ({ publicKey }) => signer?.publicKey.equals(publicKey) === false,
      ),
    };
  } catch (error) {
    return { ...UNKNOWN, isForServersOnly: false, problem: messageOf(error) };
  }
});

/** What the Secret of the nodes says about the operator's CA, which is given in PEM. */
export function trustView(
  name: string,
  secret: { readonly texts: Texts; readonly annotations: Texts } | null,
  authority: string,
): Pick<IssuedView, 'certificate' | 'trustedSinceMs'> {
  const notedMs = Date.parse(secret?.annotations[TRUSTED_SINCE_ANNOTATION] ?? '');
  return {
    certificate: secret && certificateView(name, secret.texts, { authority, isForPeers: true }),
    // Without the note, the CA has been trusted since it was created.
    trustedSinceMs: Number.isNaN(notedMs) ? (authorityView(authority)?.fromMs ?? 0) : notedMs,
  };
}

const viewOfText = remembered<AuthorityView | null>((_, { pem = '' }) => {
  const certificate = parsed(pem);
  if (certificate === null) return null;
  const key = certificate.publicKey.export({ type: 'spki', format: 'der' });
  const id = createHash('sha256').update(key).digest('hex').slice(0, ID_LENGTH);
  return { ...validityOf(certificate), id };
});

/** @returns null if it cannot be read. */
export function authorityView(pem: string): AuthorityView | null {
  return pem === '' ? null : viewOfText('', { pem }, '');
}

/** A certificate verifies only until the first of its issuers expires. Renewed ones count. */
function pathEndOf(certificate: X509Certificate, others: readonly X509Certificate[]): number {
  const rest = others.filter(({ subject }) => subject !== certificate.subject);
  const ends = rest
    .filter((each) => isIssuer(each, certificate))
    .map((issuer) => pathEndOf(issuer, rest));
  return Math.min(validityOf(certificate).untilMs, ends.length > 0 ? Math.max(...ends) : Infinity);
}

function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  return { fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) };
}

function parsed(pem: string): X509Certificate | null {
  if (pem === '') return null;
  try {
    return new X509Certificate(pem);
  } catch {
    return null;
  }
}
