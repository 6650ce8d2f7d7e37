/** The schema registry of a simulated cluster, through its own port. */
import { assert, assertDefined } from '../../base/assert.ts';
import type { ClientServer } from '../frontends/clientServer.ts';
import { RegistryPort } from '../frontends/registry/registryPort.ts';
import { FakeExchange, HttpCluster } from './httpCluster.ts';
import type { SimSchemaEngine } from './schemaEngine.ts';

type Sending = ConstructorParameters<typeof FakeExchange>[2];

export interface Outcome {
  readonly status: number;
  readonly body: unknown;
}

/** An Avro record with these fields. Those that end with `?` have a default. */
export function avro(...fields: string[]): { schema: string } {
  const declared = fields.map((name) =>
    name.endsWith('?')
      ? { name: name.slice(0, -1), type: 'int', default: 0 }
      : { name, type: 'int' },
  );
  return { schema: JSON.stringify({ type: 'record', name: 'Order', fields: declared }) };
}

export const MONEY = { schema: '{"type":"fixed","name":"Money","size":8}' };
export const PRICED = {
  schema: '{"type":"record","name":"Priced","fields":[{"name":"price","type":"Money"}]}',
  references: [{ name: 'Money', subject: 'shop/money', version: 1 }],
};

export class RegistryCluster extends HttpCluster {
  readonly #ports = new Map<ClientServer, RegistryPort>();

  #serverOf(node: number): ClientServer {
    const machine = assertDefined(this.cluster.machines[node], 'The node exists');
    return assertDefined(this.clients.servers.get(machine), 'The node runs');
  }

  engineOf(node: number): SimSchemaEngine {
    return this.#serverOf(node).shared.services.context.schemaEngine as SimSchemaEngine;
  }

  /** Begins a request such as `GET /subjects`. */
  async begin(line: string, body?: unknown, sending: Sending = {}): Promise<Outcome> {
    const server = this.#serverOf(sending.node ?? 0);
    const options = { ...this.options, remembersPasswords: true };
    const port = this.#ports.getOrInsertComputed(
      server,
      () => new RegistryPort(server.shared, options),
    );
    const exchange = new FakeExchange(line, body, sending);
    await port.serve(exchange);
    return { status: exchange.status, body: JSON.parse(exchange.text) };
  }

  call(line: string, body?: unknown, sending?: Sending): Promise<Outcome> {
    return this.wait(this.begin(line, body, sending));
  }

  /** The body of a request that must succeed. */
  async get(line: string, body?: unknown, sending?: Sending): Promise<unknown> {
    const { status, body: result } = await this.call(line, body, sending);
    assert(status === 200, `${line} failed: ${JSON.stringify(result)}`);
    return result;
  }

  /** The `error_code` of a request, or 200. */
  async code(line: string, body?: unknown, sending?: Sending): Promise<number> {
    const { status, body: result } = await this.call(line, body, sending);
    return status === 200 ? status : (result as { error_code: number }).error_code;
  }

  /** @returns the id. */
  async register(subject: string, body: unknown, sending?: Sending): Promise<number> {
    const line = `POST /subjects/${encodeURIComponent(subject)}/versions`;
    return ((await this.get(line, body, sending)) as { id: number }).id;
  }
}
