/** An object store in an S3-compatible bucket. It needs no more than plain PUT, GET and DELETE. */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type * as Sdk from '@aws-sdk/client-s3';
import { isWalrusError } from '../../../base/errors.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { STORE_TIMEOUT_MS, storeError, storeProblemOf } from '../../../base/objectStore.ts';
import type { ByteRange, ObjectStore, StoreProblem } from '../../../base/objectStore.ts';
import { KIB } from '../../../base/units.ts';
import { errnoOf } from '../errno.ts';
import { connectS3 } from './s3Client.ts';
import type { S3Settings } from './s3Client.ts';

/** Single deletions, because stores differ in whether and how they take several at once. */
const DELETES_AT_ONCE = 32;
/** The bytes that are hashed in one turn. */
const SLICE_BYTES = 256 * KIB;
const RANGE_NOT_SATISFIABLE = 416;
const SERVER_ERROR = 500;
const MISDIRECTED =
  "a request has failed; check the region, and that the endpoint is the S3 API's, without a bucket";

const PROBLEMS: Readonly<Record<string, StoreProblem>> = {
  NoSuchBucket: 'NoSuchBucket',
  CredentialsProviderError: 'AccessDenied',
  ExpiredToken: 'AccessDenied',
  InvalidToken: 'AccessDenied',
  401: 'AccessDenied',
  403: 'AccessDenied',
  429: 'Throttled',
  503: 'Throttled',
};

const CAUSES: Partial<Record<StoreProblem, string>> = {
  NoSuchBucket: 'the bucket does not exist',
  AccessDenied: 'the credentials are wrong, or lack a permission',
  Throttled: 'it throttles requests',
  Unreachable: 'it cannot be reached',
};

type Send<T> = (client: Sdk.S3, options: { readonly abortSignal: AbortSignal }) => Promise<T>;

export class S3Store implements ObjectStore {
  readonly #location: string;
  readonly #settings: S3Settings;
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #requests = new Set<AbortController>();
  #client: Promise<Sdk.S3> | null = null;
  #isClosed = false;

  /** @param location - `s3://bucket`, with or without a prefix. */
  constructor(location: string, settings: S3Settings) {
    const [bucket = '', ...folders] = location
      .slice('s3://'.length)
      .split('/')
      .filter((each) => each !== '');
    this.#location = location;
    this.#settings = settings;
    this.#bucket = bucket;
    this.#prefix = folders.map((folder) => `${folder}/`).join('');
  }

  async put(key: string, pieces: readonly Uint8Array[]): Promise<void> {
    const body = await bodyOf(pieces);
    await this.#request((client, options) =>
      client.putObject({ ...body, ...this.#object(key) }, options),
    );
  }

  get(key: string, range?: ByteRange): Promise<readonly Uint8Array[] | null> {
    const input = {
      ...this.#object(key),
      Range: range && `bytes=${range.position}-${range.position + range.sizeBytes - 1}`,
    };
    return this.#request(async (client, options) => {
      try {
        return await piecesOf(
          (await client.getObject(input, options)).Body as Readable,
          range?.onPiece,
        );
      } catch (error) {
        const { name, status } = factsOf(error);
        if (name === 'NoSuchKey') return null;
        if (status === RANGE_NOT_SATISFIABLE) return [];
        throw error;
      }
    });
  }

  async delete(keys: readonly string[]): Promise<void> {
    const deleteOne = (key: string): Promise<unknown> =>
      this.#request((client, options) =>
        client.deleteObject(this.#object(key), options).catch((error: unknown) => {
          if (factsOf(error).name !== 'NoSuchKey') throw error;
        }),
      );
    for (let at = 0; at < keys.length; at += DELETES_AT_ONCE) {
      await Promise.all(keys.slice(at, at + DELETES_AT_ONCE).map(deleteOne));
    }
  }

  async list(folder: string): Promise<readonly string[]> {
    const keys: string[] = [];
    let token: string | undefined;
    do {
      const input = {
        Bucket: this.#bucket,
        Prefix: this.#prefix + folder,
        ContinuationToken: token,
      };
      const page = await this.#request((client, options) => client.listObjectsV2(input, options));
      for (const { Key = '' } of page.Contents ?? []) keys.push(Key.slice(this.#prefix.length));
      token = page.IsTruncated === true ? page.NextContinuationToken : undefined;
    } while (token !== undefined);
    return keys;
  }

  /** Ends all requests, which would keep the process alive. */
  close(): void {
    this.#isClosed = true;
    for (const request of this.#requests) request.abort();
    void this.#client?.then(
      (client) => client.destroy(),
      () => undefined,
    );
  }

  #object(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + key };
  }

  async #request<T>(send: Send<T>): Promise<T> {
    if (this.#isClosed) throw storeError('Failed', 'The node is stopping');
    const request = new AbortController();
    const timer = setTimeout(() => request.abort(), STORE_TIMEOUT_MS);
    this.#requests.add(request);
    // The SDK does not pass the signal to the source of its credentials.
    const aborted = new Promise<never>((_, reject) => {
      request.signal.addEventListener('abort', () => reject(new Error('no response in time')));
    });
    try {
      const client = (this.#client ??= connectS3(this.#settings));
      return await Promise.race([
        client.then((each) => send(each, { abortSignal: request.signal })),
        aborted,
      ]);
    } catch (error) {
      throw this.#failure(error);
    } finally {
      clearTimeout(timer);
      this.#requests.delete(request);
    }
  }

  #failure(error: unknown): WalrusError {
    const { name, message, status } = factsOf(error);
    const known = isWalrusError(error)
      ? storeProblemOf(error)
      : (PROBLEMS[name] ?? PROBLEMS[status]);
    const problem = known ?? (status === 0 ? 'Unreachable' : 'Failed');
    // The keys or the CA may have been replaced. Idle connections of the old client time out.
    if (problem === 'AccessDenied' || problem === 'Unreachable') this.#client = null;
    const { objectStoreEndpoint: endpoint } = this.#settings;
    const where = endpoint === '' ? this.#location : `${this.#location} at ${endpoint}`;
    const said = status === 0 ? transportProblem(name, message) : `${status} ${name}: ${message}`;
    const cause = CAUSES[problem] ?? (status < SERVER_ERROR ? MISDIRECTED : 'a request has failed');
    return storeError(problem, `Cannot use ${where}: ${cause} (${said})`, error);
  }
}

/** In place of what OpenSSL and the SDK say. */
function transportProblem(name: string, message: string): string {
  if (/wrong version number|packet length too long/.test(message))
    return 'it has no TLS, so use http://';
  return name === 'TimeoutError' && message.startsWith('@smithy') ? 'no response in time' : message;
}

/** `status` is 0 without a response. */
function factsOf(error: unknown): { name: string; message: string; status: number } {
  const { name = '', message = '', $metadata } = error as Partial<Sdk.S3ServiceException>;
  // An error for several addresses has no message.
  return {
    name,
    message: message.split('\n')[0] || (errnoOf(error) ?? name),
    status: $metadata?.httpStatusCode ?? 0,
  };
}

/**
 * Hashes in slices, so that producers do not wait for a whole part. A large body is streamed, which
 * spares a copy, but leaves retries to the caller.
 */
async function bodyOf(pieces: readonly Uint8Array[]): Promise<Partial<Sdk.PutObjectCommandInput>> {
  const ContentLength = pieces.reduce((sum, { length }) => sum + length, 0);
  const hash = createHash('md5');
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at += SLICE_BYTES) {
      hash.update(piece.subarray(at, at + SLICE_BYTES));
      await setImmediate();
    }
  }
  const Body = ContentLength > SLICE_BYTES ? Readable.from(pieces) : Buffer.concat(pieces);
  return { Body, ContentLength, ContentMD5: hash.digest('base64') };
}

/** Iterating over the stream would join what it has buffered, which is a copy. */
function piecesOf(body: Readable, onPiece: ByteRange['onPiece']): Promise<Uint8Array[]> {
  const pieces: Uint8Array[] = [];
  return new Promise((resolve, reject) => {
    body.on('data', onPiece ?? ((piece: Uint8Array) => pieces.push(piece)));
    body.on('end', () => resolve(pieces)).on('error', reject);
  });
}
