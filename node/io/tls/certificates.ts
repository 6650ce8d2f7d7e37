/**
 * The certificate of this node, its key, and the authorities that it trusts. The files are read
 * again from time to time, because they may be links that change (secrets of Kubernetes). New
 * connections use what was read last. Files that cannot be used change nothing: the node goes on
 * with what it has, and says so.
 */
import type { X509Certificate } from 'node:crypto';
import tls from 'node:tls';
import { assertDefined } from '../../../base/assert.ts';
import { bytesEqual } from '../../../base/binary/bytes.ts';
import { LogThrottle } from '../../../base/scheduling/logThrottle.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { objectId, sequence } from '../../../base/certificates/der.ts';
import { WalrusError, messageOf } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import { readTlsFiles, trustProblem } from '../../../client/io/tlsFiles.ts';
import type { TlsFiles, TlsMaterial } from '../../../client/io/tlsFiles.ts';
import { readUserBytes } from '../../../client/io/userFile.ts';

/** How soon a change of the files is noticed. */
export const FILE_CHECK_MS = 5_000;
/**
 * Only AEAD ciphers with forward secrecy, the fastest first: servers choose, and AES with 128 bits
 * takes a quarter less processor time than with 256.
 */
const CIPHERS = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
].join(':');

const DAY_MS = 86_400_000;
/** Whoever renews certificates in time does so before this part of their life is left. */
const WARN_SHARE = 0.2;
const WARN_MS_MAX = 14 * DAY_MS;
const CLIENT_PURPOSE = '1.3.6.1.5.5.7.3.2';

type Files = Required<TlsFiles> & { readonly clientCaFiles?: readonly string[] };
/** `clientCas` is by file. */
type Material = TlsMaterial & {
  readonly clientCas: ReadonlyMap<string, readonly X509Certificate[]>;
};

/** What a TLS context is made of. Plain data, so that it can be sent to a thread. */
export type TlsMaterialOptions = Pick<
  tls.SecureContextOptions,
  'cert' | 'key' | 'ca' | 'minVersion' | 'ciphers'
>;

export interface CertificatesOptions {
  readonly files: Files;
  /** Other nodes must accept the certificate, as that of a server and of a client. */
  readonly isForPeers: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The bytes of a file, or why they cannot be read. */
type Content = { readonly bytes: Uint8Array } | { readonly error: unknown };
type Contents = ReadonlyMap<string, Content>;

export class Certificates {
  readonly #options: CertificatesOptions;
  readonly #listeners: (() => void)[] = [];
  #contents: Contents;
  #material: Material;
  #context: tls.SecureContext;
  #hasProblem = false;
  readonly #logThrottle = new LogThrottle(DAY_MS);

  private constructor(options: CertificatesOptions, contents: Contents) {
    this.#options = options;
    this.#contents = contents;
    this.#material = materialOf(options, contents);
    this.#context = contextOf(this.#material);
    this.#warnOfExpiry();
  }

  /**
   * Reads the files.
   * @throws {WalrusError} INVALID_CONFIG with the file and the cause.
   */
  static async open(options: CertificatesOptions): Promise<Certificates> {
    return new Certificates(options, await contentsOf(options.files));
  }

  /** For servers. */
  get material(): TlsMaterialOptions {
    return optionsOf(this.#material);
  }

  /** For a server that trusts one of `clientCaFiles`, or with '', the CAs of the nodes. */
  materialTrusting(clientCaFile: string): TlsMaterialOptions {
    if (clientCaFile === '') return this.material;
    return { ...this.material, ca: this.authorities(clientCaFile).map(asTrustAnchor) };
  }

  /** The CAs in one of `clientCaFiles`, or with '', those of the nodes. */
  authorities(clientCaFile: string): readonly X509Certificate[] {
    const { authorities, clientCas } = this.#material;
    if (clientCaFile === '') return authorities;
    return assertDefined(clientCas.get(clientCaFile), 'Every client CA file has been read');
  }

  /** For connections to other nodes. */
  get context(): tls.SecureContext {
    return this.#context;
  }

  /** Negative: it has expired. */
  get expiresInSeconds(): number {
    return (endMsOf(this.#material) - this.#options.clock.wallMs()) / 1000;
  }

  /** From the first to the last moment. */
  get lifetimeSeconds(): number {
    return lifeMsOf(this.#material) / 1000;
  }

  /** Whether the present files cannot be used. */
  get hasProblem(): boolean {
    return this.#hasProblem;
  }

  /** Registers what happens after new files were read. */
  onChanged(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Begins to look for changes, until the clock ends. */
  watch(): void {
    this.#options.clock.setTimer(FILE_CHECK_MS, () => {
      void this.check().then(() => this.watch());
    });
  }

  /** Takes over the files if they have changed. */
  async check(): Promise<void> {
    this.#warnOfExpiry();
    const contents = await contentsOf(this.#options.files);
    if (isSame(contents, this.#contents)) return;
    this.#contents = contents;
    const { logger } = this.#options;
    try {
      const material = materialOf(this.#options, contents);
      if (endMsOf(material) <= this.#options.clock.wallMs()) {
        throw new WalrusError('INVALID_CONFIG', 'The new certificate has already expired');
      }
      this.#context = contextOf(material);
      this.#material = material;
    } catch (error) {
      this.#hasProblem = true;
      const message = 'The new TLS files cannot be used: the node keeps the previous ones';
      logger.log('warn', message, { reason: messageOf(error) });
      return;
    }
    this.#hasProblem = false;
    this.#logThrottle.reset();
    logger.log('info', 'New connections use the new TLS files', { expires: this.#expires });
    for (const listener of this.#listeners) listener();
  }

  get #expires(): string {
    return new Date(endMsOf(this.#material)).toISOString();
  }

  /** Once a day. */
  #warnOfExpiry(): void {
    const { clock, logger, files } = this.#options;
    const nowMs = clock.wallMs();
    const endMs = endMsOf(this.#material);
    const lifeMs = lifeMsOf(this.#material);
    if (endMs - nowMs > Math.min(WARN_MS_MAX, WARN_SHARE * lifeMs)) return;
    if (!this.#logThrottle.allows(nowMs)) return;
    const isOver = endMs <= nowMs;
    const state = isOver ? 'has expired: clients and peers reject it' : 'expires soon';
    logger.log(isOver ? 'error' : 'warn', `The certificate of this node ${state}; renew it`, {
      expires: this.#expires,
      file: files.certFile,
    });
  }
}

async function contentsOf(files: Files): Promise<Contents> {
  const names = Object.values(files)
    .flat()
    .filter((file) => file !== undefined && file !== '');
  const read = async (file: string): Promise<[string, Content]> => {
    try {
      return [file, { bytes: await readUserBytes(file) }];
    } catch (error) {
      return [file, { error }];
    }
  };
  return new Map(await Promise.all((names as string[]).map(read)));
}

function isSame(one: Contents, other: Contents): boolean {
  return [...one].every(([file, content]) => {
    const before = other.get(file) ?? { error: null };
    if ('bytes' in content) return 'bytes' in before && bytesEqual(content.bytes, before.bytes);
    return 'error' in before && messageOf(content.error) === messageOf(before.error);
  });
}

/** @throws {WalrusError} INVALID_CONFIG */
function materialOf({ files, isForPeers }: CertificatesOptions, contents: Contents): Material {
  const read = (file: string): Uint8Array => {
    const content = contents.get(file) ?? { error: new Error('it was not read') };
    if ('bytes' in content) return content.bytes;
    throw content.error;
  };
  const clientCas = new Map(
    files.clientCaFiles?.map((caFile) => [caFile, readTlsFiles({ caFile }, read).authorities]),
  );
  const material = { ...readTlsFiles(files, read), clientCas };
  if (!isForPeers) return material;
  const purposes = material.chain[0]?.keyUsage as readonly string[] | undefined; // undefined: all
  const problem =
    trustProblem(material, files.caFile ?? '') ??
    (purposes?.includes(CLIENT_PURPOSE) === false
      ? 'is for servers only: nodes are also clients of each other (extended key usage)'
      : null);
  if (problem === null) return material;
  const message = `Other nodes would reject the certificate in ${files.certFile ?? ''}: it ${problem}`;
  throw new WalrusError('INVALID_CONFIG', message);
}

/**
 * Does what `openssl x509 -addtrust clientAuth` does. An intermediate CA then needs no root, which
 * would admit the certificates of the whole company.
 */
function asTrustAnchor({ raw }: X509Certificate): string {
  const der = Buffer.concat([raw, sequence(sequence(objectId(CLIENT_PURPOSE)))]);
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

function endMsOf({ chain }: TlsMaterial): number {
  return Date.parse(chain[0]?.validTo ?? '');
}

function lifeMsOf(material: TlsMaterial): number {
  return endMsOf(material) - Date.parse(material.chain[0]?.validFrom ?? '');
}

function optionsOf({ cert, key, ca }: TlsMaterial): tls.SecureContextOptions {
  return {
    ...(cert === undefined || key === undefined ? {} : { cert, key }),
    ...(ca === undefined ? {} : { ca: [...ca] }),
    minVersion: 'TLSv1.2',
    ciphers: CIPHERS,
  };
}

/** @throws {WalrusError} INVALID_CONFIG, for example for a key that is too short. */
function contextOf(material: TlsMaterial): tls.SecureContext {
  try {
    return tls.createSecureContext(optionsOf(material));
  } catch (cause) {
    const message = `The certificate of this node cannot be used: ${messageOf(cause)}`;
    throw new WalrusError('INVALID_CONFIG', message, { cause });
  }
}
