/**
 * The API server by HTTP, with watches as streams of lines. Of the client library, only finding the
 * server and the authentication is used: its informers stop on errors and have no back-off.
 */
import type https from 'node:https';
import type { IncomingMessage } from 'node:http';
import process from 'node:process';
import { createInterface } from 'node:readline';
import type { KubeConfig } from '@kubernetes/client-node';
import { WalrusError, messageOf } from '../../base/errors.ts';
import { KubeError } from './api.ts';
import type { Json, KubeRequest, KubeTextApi, StatusDetails } from './api.ts';
import { Connections } from './connections.ts';
import { Credentials } from './credentials.ts';
import type { CredentialsOptions } from './credentials.ts';
import type { PodAccess } from './podAccess.ts';
import { proxyFromEnvironment } from './proxy.ts';

const REQUEST_TIMEOUT_MS = 15_000;
const TAIL_TIMEOUT_MS = 60_000;
/** An object has at most 1.5 MiB in etcd. A list of many may be larger. */
const ANSWER_BYTES_MAX = 256 * 1024 * 1024;
const ERROR_BYTES_MAX = 64 * 1024;

export class HttpKubeApi implements KubeTextApi {
  readonly #server: string;
  readonly #credentials: Credentials;
  readonly #connections: Connections;

  constructor(config: KubeConfig | PodAccess, options: CredentialsOptions) {
    const { server = '', proxyUrl } = config.getCurrentCluster() ?? {};
    const url = new URL(server);
    this.#server = server;
    this.#credentials = new Credentials(config, options);
    this.#connections = new Connections(url, proxyOf(url, proxyUrl));
  }

  /** Why no request can be made at all, in a sentence; null if no problem is known. */
  get problem(): string | null {
    return this.#credentials.problem;
  }

  /** Called when no more requests will follow: stops everything that only waits. */
  close(): void {
    this.#credentials.stop();
    this.#connections.close();
  }

  async request(request: KubeRequest): Promise<Json> {
    const timeout = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
    const signal =
      request.signal === undefined ? timeout : AbortSignal.any([timeout, request.signal]);
    const response = await this.#send(request, signal);
    const text = await readAll(response, ANSWER_BYTES_MAX);
    return parse(text, request.path);
  }

  async tail(request: KubeRequest, bytesMax: number): Promise<string> {
    const response = await this.#send(request, AbortSignal.timeout(TAIL_TIMEOUT_MS));
    return await readEnd(response, bytesMax);
  }

  async *watch(
    path: string,
    query: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): AsyncIterable<Json> {
    const response = await this.#send({ method: 'GET', path, query }, signal);
    const lines = createInterface({ input: response, crlfDelay: Infinity });
    try {
      for await (const line of lines) if (line !== '') yield parse(line, path);
    } catch (error) {
      throw noAnswer(error);
    } finally {
      lines.close();
      response.destroy();
    }
  }

  async #send(request: KubeRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const { method, path, query = {} } = request;
    const url = new URL(this.#server + path);
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    const { headers, text } = contentOf(request);
    const options: https.RequestOptions = { method, signal, headers };
    const credential = await this.#credentials.apply(options, signal);
    const response = await this.#connections.send(url, options, text).catch((error: unknown) => {
      throw noAnswer(error);
    });
    const { statusCode = 0 } = response;
    if (statusCode >= 200 && statusCode < 300) return response;
    if (statusCode === 401 && credential !== null) this.#credentials.refused(credential);
    throw errorOf(statusCode, await readAll(response, ERROR_BYTES_MAX), `${method} ${path}`);
  }
}

/** @throws {WalrusError} INVALID_CONFIG */
function proxyOf(server: URL, given = ''): string | null {
  const proxy = given === '' ? proxyFromEnvironment(server, process.env) : given;
  if (proxy === null || URL.canParse(proxy)) return proxy;
  // The text may contain a password.
  const where = given === '' ? 'HTTPS_PROXY' : 'proxy-url in the kubeconfig';
  throw new WalrusError('INVALID_CONFIG', `${where} is not a URL like http://proxy:3128`);
}

function contentOf({ body, contentType = 'application/json', headers: more }: KubeRequest): {
  headers: Record<string, string | number>;
  text?: string;
} {
  const headers = { Accept: 'application/json', 'User-Agent': 'walrus-operator', ...more };
  if (body === undefined) return { headers };
  const text = JSON.stringify(body);
  const length = Buffer.byteLength(text);
  return { headers: { ...headers, 'Content-Type': contentType, 'Content-Length': length }, text };
}

async function readAll(response: IncomingMessage, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > bytesMax) throw new Error(`the response is larger than ${bytesMax} bytes`);
      chunks.push(chunk);
    }
  } catch (error) {
    throw noAnswer(error);
  }
  return Buffer.concat(chunks).toString('utf8');
}

async function readEnd(response: IncomingMessage, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  let isCut = false;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      bytes += chunk.length;
      while (bytes > bytesMax) {
        isCut = true;
        bytes -= chunks.shift()?.length ?? 0;
      }
    }
  } catch (error) {
    throw noAnswer(error);
  }
  const end = Buffer.concat(chunks).toString('utf8');
  return isCut ? end.slice(end.indexOf('\n') + 1) : end;
}

function parse(text: string, path: string): Json {
  try {
    return JSON.parse(text) as Json;
  } catch (error) {
    throw new KubeError(0, 'Malformed', `The API server's response to ${path} is not JSON`, {
      cause: error,
    });
  }
}

function noAnswer(cause: unknown): KubeError {
  const message = `The API server is not responding: ${messageOf(cause)}`;
  return new KubeError(0, 'NoAnswer', message, { cause });
}

function errorOf(status: number, body: string, what: string): KubeError {
  let parsed: { reason?: string; message?: string; details?: StatusDetails | null } = {};
  try {
    parsed = JSON.parse(body) as typeof parsed;
  } catch {
    // A proxy's page: the status says enough.
  }
  const message = parsed.message ?? `HTTP status ${status}`;
  const details = parsed.details ?? {};
  const why = (details.causes ?? []).flatMap((cause) => cause.message ?? []);
  const text = [`${what}: ${message}`, ...why].join(' ');
  return new KubeError(status, parsed.reason ?? '', text, { details });
}
