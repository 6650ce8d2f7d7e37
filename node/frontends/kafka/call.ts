/** What the handler of a Kafka request gets beside the request. */
import { isWalrusError } from '../../../base/errors.ts';
import { kafkaErrorOf } from '../../../protocol/kafka/errors.ts';
import type { KafkaApiName } from '../../../protocol/kafka/messages/index.ts';
import type { Guard } from '../../security/guard.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { AccessAdmin } from '../../services/admin/accessAdmin.ts';
import type { ClusterAdmin } from '../../services/admin/clusterAdmin.ts';
import type { NodesAdmin } from '../../services/admin/nodesAdmin.ts';
import type { DescribeService } from '../../services/admin/describeService.ts';
import type { GroupCoordinator } from '../../coordinators/groups/groupCoordinator.ts';
import type { Fetcher } from '../../log/read/fetcher.ts';
import type { CommittedOffsets } from '../../coordinators/groups/committedOffsets.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { ProducerIds } from '../../log/append/producerIds.ts';
import type { Appender } from '../../log/append/appender.ts';
import type { RecordDeletion } from '../../services/admin/recordDeletion.ts';
import type { Router } from '../../log/router.ts';
import type { TopicAdmin } from '../../services/admin/topicAdmin.ts';
import type { LeaderPins, PinHolder } from './leaderPins.ts';
import type { Redirects } from './redirects.ts';
import type { TopicIds } from './topicIds.ts';

/** A client may have sent the text that a message repeats. */
const MESSAGE_LENGTH_MAX = 1000;

export interface KafkaServices {
  readonly context: ServerContext;
  readonly router: Router;
  readonly produce: Appender;
  readonly fetch: Fetcher;
  readonly offsets: OffsetLookup;
  readonly describe: DescribeService;
  readonly topics: TopicAdmin;
  readonly producerIds: ProducerIds;
  readonly deletion: RecordDeletion;
  readonly groups: CommittedOffsets;
  readonly coordinator: GroupCoordinator;
  readonly pins: LeaderPins;
  readonly topicIds: TopicIds;
  readonly access: AccessAdmin;
  readonly cluster: ClusterAdmin;
  readonly nodes: NodesAdmin;
}

/** What a connection remembers from one request to the next. */
export interface KafkaSessionState {
  /** How the client wants to sign in; null before it has said so. */
  mechanism: string | null;
  readonly connection: PinHolder;
  readonly redirects: Redirects;
}

export interface KafkaCall {
  readonly services: KafkaServices;
  /** Every handler asks it, for each topic or group of its request. */
  readonly guard: Guard;
  readonly session: KafkaSessionState;
  /** Room for the response. */
  readonly reservation: Reservation;
  readonly api: KafkaApiName;
  readonly version: number;
  /** For people. */
  readonly client: { readonly id: string; readonly address: string };
}

/** Kafka's answer to a failure, which is counted. Throws a bug again. */
export function failureOf(
  { services, api }: KafkaCall,
  error: unknown,
): { readonly errorCode: number; readonly errorMessage: string } {
  if (!isWalrusError(error)) throw error;
  services.context.metrics.failed('kafka', error.code);
  return {
    errorCode: kafkaErrorOf(error, api),
    errorMessage: error.message.slice(0, MESSAGE_LENGTH_MAX),
  };
}
