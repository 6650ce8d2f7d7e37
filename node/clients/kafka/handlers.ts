/**
 * The requests of Kafka's protocol that this node serves: with which versions, and by whom. Clients
 * choose what they do by this list, so a request is added when it works.
 */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { KafkaApiName } from '../../../protocol/kafka/messages/index.ts';
import { createAcls, deleteAcls, describeAcls } from './acls.ts';
import type { KafkaCall, KafkaServices } from './call.ts';
import { describeConfigs, incrementalAlterConfigs } from './alterConfigs.ts';
import { fetch } from './fetch.ts';
import {
  deleteGroups,
  describeGroups,
  findCoordinator,
  listGroups,
  offsetDelete,
} from './groupAdmin.ts';
import { heartbeat, joinGroup, leaveGroup, syncGroup } from './groupMembers.ts';
import { offsetCommit, offsetFetch } from './groupPositions.ts';
import { initProducerId } from './initProducerId.ts';
import { listOffsets } from './listOffsets.ts';
import { describeCluster, metadata } from './metadata.ts';
import { createPartitions, deleteRecords } from './partitions.ts';
import { isReady, produce } from './produce.ts';
import { saslAuthenticate, saslHandshake } from './sasl.ts';
import { createTopics, deleteTopics } from './topics.ts';

const SOFTWARE_LENGTH_MAX = 100;

interface Handler<Name extends KafkaApiName> {
  /** The first and the last version. */
  readonly versions: readonly [number, number];
  /** Whether a request may begin while others like it are being served. Without it: never. */
  readonly isConcurrent?: (
    request: RequestOf<(typeof KAFKA_APIS)[Name]>,
    services: KafkaServices,
  ) => boolean;
  /**
   * Answers a request. Its byte fields are valid until the first await only.
   * @returns null if the request has no response.
   */
  serve(
    request: RequestOf<(typeof KAFKA_APIS)[Name]>,
    call: KafkaCall,
  ): Promise<ResponseOf<(typeof KAFKA_APIS)[Name]> | null>;
}

const HANDLERS: { readonly [Name in KafkaApiName]?: Handler<Name> } = {
  Produce: { versions: [3, 11], isConcurrent: isReady, serve: produce },
  Fetch: { versions: [4, 17], serve: fetch },
  ListOffsets: { versions: [1, 7], serve: listOffsets },
  Metadata: { versions: [0, 12], serve: metadata },
  SaslHandshake: { versions: [0, 1], serve: saslHandshake },
  OffsetCommit: { versions: [2, 9], serve: offsetCommit },
  OffsetFetch: { versions: [1, 9], serve: offsetFetch },
  FindCoordinator: { versions: [0, 5], serve: findCoordinator },
  JoinGroup: { versions: [0, 9], serve: joinGroup },
  Heartbeat: { versions: [0, 4], serve: heartbeat },
  LeaveGroup: { versions: [0, 5], serve: leaveGroup },
  SyncGroup: { versions: [0, 5], serve: syncGroup },
  DescribeGroups: { versions: [0, 5], serve: describeGroups },
  ListGroups: { versions: [0, 5], serve: listGroups },
  ApiVersions: { versions: [0, 4], serve: apiVersions },
  CreateTopics: { versions: [2, 7], serve: createTopics },
  DeleteTopics: { versions: [1, 6], serve: deleteTopics },
  DeleteRecords: { versions: [0, 2], serve: deleteRecords },
  InitProducerId: { versions: [0, 4], serve: initProducerId },
  DescribeAcls: { versions: [1, 3], serve: describeAcls },
  CreateAcls: { versions: [1, 3], serve: createAcls },
  DeleteAcls: { versions: [1, 3], serve: deleteAcls },
  DescribeConfigs: { versions: [1, 4], serve: describeConfigs },
  SaslAuthenticate: { versions: [0, 2], serve: saslAuthenticate },
  CreatePartitions: { versions: [0, 3], serve: createPartitions },
  IncrementalAlterConfigs: { versions: [0, 1], serve: incrementalAlterConfigs },
  DescribeCluster: { versions: [0, 1], serve: describeCluster },
  DeleteGroups: { versions: [0, 2], serve: deleteGroups },
  OffsetDelete: { versions: [0, 0], serve: offsetDelete },
};

/** What a library is called decides about InitProducerId and Produce. */
function apiVersions(
  { clientSoftwareName }: RequestOf<typeof KAFKA_APIS.ApiVersions>,
  { session }: KafkaCall,
): Promise<ResponseOf<typeof KAFKA_APIS.ApiVersions>> {
  session.software = clientSoftwareName.slice(0, SOFTWARE_LENGTH_MAX);
  return Promise.resolve({ apiKeys: SPOKEN });
}

export interface Served {
  readonly name: KafkaApiName;
  readonly api: (typeof KAFKA_APIS)[KafkaApiName];
  readonly versions: readonly [number, number];
  /** It comes before it is known who the client is. */
  readonly isSigningIn: boolean;
  readonly isConcurrent?: (request: unknown, services: KafkaServices) => boolean;
  readonly serve: (request: unknown, call: KafkaCall) => Promise<object | null>;
}

const SIGNING_IN: ReadonlySet<string> = new Set<KafkaApiName>([
  'ApiVersions',
  'SaslHandshake',
  'SaslAuthenticate',
]);

/** By key. */
export const SERVED: ReadonlyMap<number, Served> = new Map(
  Object.entries(HANDLERS).map(([name, handler]) => {
    const api = KAFKA_APIS[name as KafkaApiName];
    const isSigningIn = SIGNING_IN.has(name);
    return [api.key, { name, api, isSigningIn, ...handler } as Served];
  }),
);

/**
 * What ApiVersions answers. Older versions of librdkafka compress only if Produce begins at 0
 * (KAFKA-18659); nobody sends versions as old as that.
 */
const SPOKEN = [...SERVED.values()].map(({ api: { key: apiKey }, versions, name }) => ({
  apiKey,
  minVersion: name === 'Produce' ? 0 : versions[0],
  maxVersion: versions[1],
}));

/** The answer to a newer version of ApiVersions, in version 0, which every client reads. */
export const TOO_NEW: Served = {
  name: 'ApiVersions',
  api: KAFKA_APIS.ApiVersions,
  versions: [0, 0],
  isSigningIn: true,
  serve: () =>
    Promise.resolve({
      errorCode: KAFKA_ERROR.UNSUPPORTED_VERSION,
      apiKeys: SPOKEN.filter(({ apiKey }) => apiKey === KAFKA_APIS.ApiVersions.key),
    }),
};
