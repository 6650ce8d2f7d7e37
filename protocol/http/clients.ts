/** Connected clients and the consumers of a topic in the HTTP API. */
import { about, boolean, count, list, nullable, object, oneOf, string } from './schema.ts';
import type { ValueOf } from './schema.ts';

export const CLIENTS = object({
  clients: list(
    object({
      user: string,
      address: about(string, 'Without a port.'),
      protocol: about(string, 'kafka, binary, text or http.'),
      clientId: about(string, 'As the client states it; empty if it does not.'),
      software: about(string, 'As the client states it; for HTTP, its User-Agent.'),
      connections: about(count, 'For HTTP, the requests in progress.'),
      connectedMs: about(count, 'The age of the oldest connection.'),
      nodeIds: list(count),
    }),
  ),
  isTruncated: about(boolean, 'There are more clients. A search narrows the list.'),
  missingNodes: about(
    list(object({ nodeId: count, reason: string })),
    'The nodes whose clients are not listed.',
  ),
});
export type Clients = ValueOf<typeof CLIENTS>;

export const HEAVIEST_CLIENTS = object({
  clients: list(
    object({
      nodeId: count,
      user: string,
      clientId: string,
      address: string,
      produceBytesPerSecond: count,
      consumeBytesPerSecond: count,
      requestsPerSecond: count,
    }),
  ),
  missingNodes: list(object({ nodeId: count, reason: string })),
});
export type HeaviestClients = ValueOf<typeof HEAVIEST_CLIENTS>;

export const CONSUMERS = object({
  total: count,
  consumers: list(
    object({
      name: string,
      type: oneOf('group', 'queue'),
      memberCount: about(
        nullable(count),
        'Members with partitions of the topic; null for a queue, or while unknown.',
      ),
      lag: about(
        nullable(count),
        'The lag or backlog in this topic; null before the first commit, or while unknown.',
      ),
      behindMs: about(nullable(count), 'The age of the oldest of these records.'),
      isAbandoned: about(boolean, 'No consumer of the group has read the topic for a day.'),
    }),
  ),
});
export type Consumers = ValueOf<typeof CONSUMERS>;
