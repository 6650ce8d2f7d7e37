/** The settings of further ports for clients, each with addresses of its own. */
import {
  LISTENERS_MAX,
  LISTENER_NAMES,
  isListenerName,
  listenerAddressesProblem,
} from '../../../base/net/listeners.ts';
import type { ListenerAddress } from '../../../base/net/listeners.ts';
import { itemsOf } from '../kinds.ts';
import type { Parsed, Setting } from '../kinds.ts';
import { LISTENER_OVERRIDES } from './listenerOverrides.ts';

/** A port on which a node listens for clients. */
export interface ListenerPort {
  readonly listener: string;
  readonly port: number;
}

/** Several `name=value`. */
interface PairsOptions<T> {
  readonly description: string;
  /** For messages: "external=9094". */
  readonly example: string;
  readonly read: (listener: string, value: string) => T;
  /** What is wrong with all of them together; null when they are valid. */
  readonly problemOf: (all: readonly T[]) => string | null;
  readonly format: (one: T) => string;
}

function pairs<T>(options: PairsOptions<T>): Setting<readonly T[]> {
  const { description, example, read, problemOf, format } = options;
  return {
    default: [],
    description,
    range: `such as ${example}; separate several by commas, or repeat the setting`,
    isList: true,
    parse: (texts): Parsed<readonly T[]> => {
      const items = itemsOf(texts).map((item) => item.split('='));
      const isPair = items.every(({ length }) => length === 2);
      if (!isPair) return { ok: false, problem: `it must be such as ${example}` };
      const all = items.map(([name = '', value = '']) => read(name, value));
      const problem = problemOf(all);
      return problem === null ? { ok: true, value: all } : { ok: false, problem };
    },
    format: (all) => all.map(format).join(','),
  };
}

export const LISTENERS = {
  clientListeners: pairs<ListenerPort>({
    description:
      'Additional named ports on `clientHost`, with the same protocols and ACLs as ' +
      '`clientPort`. Each advertises its own addresses, for example to clients outside the ' +
      'cluster network. Use the same names on all nodes.',
    example: 'external=9094',
    read: (listener, text) => ({ listener, port: /^\d{1,5}$/.test(text) ? Number(text) : 0 }),
    problemOf: portsProblem,
    format: ({ listener, port }) => `${listener}=${port}`,
  }),
  clientListenerAddresses: pairs<ListenerAddress>({
    description:
      'The address advertised for each listener, like `advertised.listeners` in Kafka. Defaults ' +
      'to the one set through the admin API (docs/reference/admin-api.md), then to that of `clientPort`.',
    example: 'external=node-1.example.com:9094',
    read: (listener, address) => ({ listener, address }),
    problemOf: listenerAddressesProblem,
    format: ({ listener, address }) => `${listener}=${address}`,
  }),
  clientListenerSettings: LISTENER_OVERRIDES,
};

function portsProblem(ports: readonly ListenerPort[]): string | null {
  if (ports.length > LISTENERS_MAX) return `a node has up to ${LISTENERS_MAX} listeners`;
  const names = new Set(ports.map(({ listener }) => listener));
  if (names.size < ports.length) return 'a listener is listed twice';
  for (const { listener, port } of ports) {
    if (!isListenerName(listener)) return `the name of a listener has ${LISTENER_NAMES}`;
    if (port < 1 || port > 65535)
      return `the port of listener ${listener} must be an integer in 1..65535`;
  }
  return null;
}
