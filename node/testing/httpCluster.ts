/** The HTTP API of a simulated cluster. Every response is held to the OpenAPI document. */
import { Ajv2020 } from 'ajv/dist/2020.js';
import { assert } from '../../base/assert.ts';
import { concatBytes, decodeUtf8, encodeUtf8 } from '../../base/binary/bytes.ts';
import { SeededRandom } from '../../base/system/random.ts';
import type { Page } from '../../protocol/http/records.ts';
import type { ClientServer } from '../frontends/clientServer.ts';
import type { Exchange, HttpApiOptions } from '../frontends/http/exchange.ts';
import { HttpApi } from '../frontends/http/httpApi.ts';
import { openApiOf } from '../frontends/http/openApi.ts';
import { ROUTES } from '../frontends/http/routes.ts';
import { SecuredNode } from './securedNode.ts';
import { LeaderAdmin } from '../admin/leaderAdmin.ts';

type Responses = Record<string, { content?: Record<string, { schema: object }> }>;

const AJV = new Ajv2020();
/** Stricter than for clients: a field that is sent must be documented. */
const DOCUMENT = JSON.parse(
  JSON.stringify(openApiOf({ all: Object.fromEntries(ROUTES.entries()) }, 'sim')),
  (_, value: { properties?: object } | null) =>
    value?.properties ? { ...value, additionalProperties: false } : value,
) as {
  paths: Record<string, Record<string, { responses: Responses }>>;
  components: { responses: Responses };
};

interface Sending {
  readonly node?: number;
  readonly headers?: Record<string, string>;
  readonly host?: string;
  readonly isPrivate?: boolean;
  /** The client reads nothing. */
  readonly isStalled?: boolean;
  readonly sendProgress?: () => number;
  /** When the body's last byte arrives. */
  readonly lastByte?: Promise<unknown>;
}

/** Credentials for a request. */
export function basic(user: string, password = 'right'): Sending {
  return { headers: { authorization: `Basic ${btoa(`${user}:${password}`)}` } };
}

export class FakeExchange implements Exchange {
  readonly method: string;
  readonly url: string;
  readonly remoteAddress: string;
  readonly isPrivate: boolean;
  readonly written: Uint8Array[] = [];
  readonly ended = Promise.withResolvers<'ended' | 'aborted'>();
  readonly #body: Uint8Array;
  readonly #sending: Sending;
  #onClosed = (): void => undefined;
  status = 0;
  headers: Readonly<Record<string, string>> = {};

  constructor(line: string, body: unknown, sending: Sending) {
    [this.method = '', this.url = ''] = line.split(' ');
    this.#body = body instanceof Uint8Array ? body : encodeUtf8(JSON.stringify(body ?? {}));
    this.#sending = sending;
    this.remoteAddress = `${sending.host ?? 'browser'}:1`;
    this.isPrivate = sending.isPrivate ?? true;
  }

  header = (name: string) => this.#sending.headers?.[name];
  sendProgress = () => this.#sending.sendProgress?.() ?? 0;
  end = () => this.ended.resolve('ended');

  async *body() {
    yield this.#body.subarray(0, -1);
    await this.#sending.lastByte;
    yield this.#body.subarray(-1);
  }

  begin(status: number, headers: Readonly<Record<string, string>>) {
    this.status = status;
    this.headers = headers;
  }

  write(bytes: Uint8Array, onSent: () => void) {
    this.written.push(bytes);
    if (this.#sending.isStalled !== true) onSent();
  }

  abort() {
    this.ended.resolve('aborted');
    this.#onClosed();
  }

  onClosed(listener: () => void) {
    this.#onClosed = listener;
  }

  /** The documented path that the request has matched. */
  get path(): string {
    return (
      Object.keys(DOCUMENT.paths).find((path) =>
        new RegExp(`^${path.replace(/\{\w+\}/g, '[^/?]+')}(\\?|$)`).test(this.url),
      ) ?? ''
    );
  }

  get text(): string {
    return decodeUtf8(concatBytes(this.written));
  }

  get events(): { id: string; page: Page }[] {
    return [...this.text.matchAll(/^id: (.*)\ndata: (.*)\n\n/gm)].map(([, id = '', data = '']) => ({
      id,
      page: this.#checked(data) as Page,
    }));
  }

  get result(): unknown {
    if (this.status === 204) return this.#documented().content;
    return this.#type === 'application/json'
      ? this.#checked(this.text)
      : this.#documented().content?.[this.#type] && concatBytes(this.written);
  }

  get #type(): string {
    return this.headers['Content-Type']!.split(';')[0]!;
  }

  #documented() {
    return this.status >= 400
      ? DOCUMENT.components.responses['Failure']!
      : DOCUMENT.paths[this.path]![this.method.toLowerCase()]!.responses[this.status]!;
  }

  #checked(json: string): unknown {
    const value: unknown = JSON.parse(json);
    const isValid = AJV.validate(this.#documented().content![this.#type]!.schema, value);
    assert(isValid, `${this.method} ${this.url} breaks the document: ${AJV.errorsText()}`);
    return value;
  }
}

export class HttpCluster extends SecuredNode {
  readonly #apis = new Map<ClientServer, HttpApi>();
  readonly options: { -readonly [Name in keyof HttpApiOptions]: HttpApiOptions[Name] } = {
    random: new SeededRandom(3),
    connectionCountMax: 256,
    schemaOf: () =>
      Promise.resolve({ type: 'AVRO', schema: '"long"', references: [], referenceNames: [] }),
    enforcesAcls: false,
    requiresPrivacy: false,
    requiresUser: false,
  };

  override start(): Promise<this> {
    this.cluster.onOpened((_, parts) => new LeaderAdmin(parts));
    return super.start();
  }

  /** Begins a request such as `GET /topics`. */
  open(line: string, body?: unknown, sending: Sending = {}): FakeExchange {
    const server = this.clients.servers.get(this.cluster.machines[sending.node ?? 0]!)!;
    const api = this.#apis.getOrInsertComputed(
      server,
      () => new HttpApi(server.shared, this.options),
    );
    const exchange = new FakeExchange(line, body, sending);
    api.serve(exchange).catch(exchange.ended.reject);
    return exchange;
  }

  async send(line: string, body?: unknown, sending?: Sending) {
    const exchange = this.open(line, body, sending);
    await this.wait(exchange.ended.promise);
    return { status: exchange.status, body: exchange.result };
  }

  /** The body of a request that must succeed. */
  async ok<Body>(line: string, body?: unknown, sending?: Sending): Promise<Body> {
    const response = await this.send(line, body, sending);
    assert(response.status < 207, `${line} failed: ${JSON.stringify(response.body)}`);
    return response.body as Body;
  }
}
