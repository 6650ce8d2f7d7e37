/** The Walrus client library: everything that programs import. */
import { checkOptions, number } from '../base/arguments.ts';
import type { OptionsOf } from '../base/arguments.ts';
import { WalrusError } from '../base/errors.ts';
import { failureOfText } from '../protocol/text.ts';
import { Client } from './client.ts';
import { CREDENTIALS, checkAddress, credentialsOf, settingsOf } from './clientOptions.ts';
import type { ClientOptions, SecretClientOptions } from './clientOptions.ts';
import { systemWorld } from './io/system.ts';
import { withSecret } from './io/userSecret.ts';
import { TextClient } from './textClient.ts';
import type { TextReply } from './textClient.ts';
import { TLS, checkTls } from './net/tlsOptions.ts';
import type { TlsOptions } from './net/tlsOptions.ts';

export { WalrusError, isWalrusError } from '../base/errors.ts';
export type { ErrorCode } from '../base/errors.ts';
export type { Acl as Acl } from '../base/access/access.ts';
export type { Acks } from '../protocol/client/produce.ts';
export type { GroupMember } from '../protocol/client/describeGroup.ts';
export type { TopicPartition } from '../protocol/client/fetchPositions.ts';
export type { ConnectedClient, ConnectedClients } from '../protocol/client/listClients.ts';
export type { ClientLoad, TopClients } from '../protocol/client/topClients.ts';
export type { TopicConsumer } from '../protocol/client/listConsumers.ts';
export type { ClusterLoad } from '../protocol/client/describeLoad.ts';
export type { NodeDescription } from '../protocol/client/describeNodes.ts';
export type { SegmentDescription } from '../protocol/client/describeTopic.ts';
export type { HeaderValues, OutgoingHeader, OutgoingRecord } from '../protocol/outgoingRecord.ts';
export type { RecordHeader } from '../protocol/recordBatchBuilder.ts';
export type { RecordIterator } from '../protocol/recordIterator.ts';
export type { AclChanges, AclOptions, NewUser } from './admin/access.ts';
export type { Admin } from './admin/admin.ts';
export type { ConsumerGroupDescription, GroupLag } from './admin/groupAdmin.ts';
export type { TopicDescription } from './admin/topicAdmin.ts';
export type { Client } from './client.ts';
export type { ClientOptions, SecretClientOptions } from './clientOptions.ts';
export type { CloseOptions } from './closing.ts';
export type {
  ConsumedBatch,
  ConsumedHeader,
  ConsumedRecord,
  VisitedRecord,
} from './consumer/consumedBatch.ts';
export type { Consumer, OffsetCommit, PartitionPosition } from './consumer/consumer.ts';
export type { ConsumerOptions, SkippedRecords } from './consumer/consumerOptions.ts';
export type { CommittedOffset, OffsetReset } from './admin/offsetReset.ts';
export type { ProducerCounts } from './producer/deliveries.ts';
export type { Producer } from './producer/producer.ts';
export type { StoredRecord } from './producer/recordAccumulator.ts';
export type { ProducerOptions } from './producer/producerOptions.ts';
export type { StartAt, StartPosition } from './consumer/startPosition.ts';
export type {
  TopicOffsetCommit,
  Subscription,
  SubscriptionOptions,
  TopicPosition,
} from './consumer/subscription.ts';
export { headersOf } from './consumer/consumedBatch.ts';
export { json, utf8 } from './serializers.ts';
export type {
  AsyncDeserializer,
  AsyncSerializer,
  Deserializer,
  Serde,
  Serializer,
} from './serializers.ts';
export type { AbortOptions } from './abort.ts';
export type { PartitionSelector } from './consumer/pauses.ts';
export type { RecordHandler, RunOptions } from './consumer/runOptions.ts';
export type { SeekTarget } from './consumer/seek.ts';
export type { ProducerRecord } from './producer/producerRecord.ts';
export type { TraceEvents, TraceSpans } from './tracing.ts';
export type { Compression } from '../protocol/recordBatch.ts';
export type { Table, TableChange, TableOptions } from './consumer/table.ts';
export type { Job, JobPlace } from './queue/job.ts';
export type { Recurrence } from './queue/recurring/occurrence.ts';
export type { Schedule } from './queue/recurring/schedule.ts';
export type { JobHandler, Queue } from './queue/queue.ts';
export type { DeadLetter, RedriveOptions, RedriveResult } from './queue/redrive.ts';
export type { JobFilter, JobSelection } from './queue/selection.ts';
export type { QueueChanges } from './queue/queueAdmin.ts';
export type { QueueConfigs, QueueOptions } from './queue/queueOptions.ts';
export type {
  FailedRecords,
  FailedResolution,
  QueueDescription,
  QueuePartition,
} from '../protocol/client/queues.ts';
export type { Transaction } from './transaction/transaction.ts';
export type { TransactionOptions } from './transaction/transactions.ts';
export type { FailoverOptions } from './admin/mirrorFailover.ts';
export type { MirroredTopic, MirroredTopics } from '../protocol/client/mirrors.ts';
export type { TransactionDescription } from '../protocol/client/transactions.ts';
export type { TextClient, TextReply, TextRequest } from './textClient.ts';
export type { TokenSource } from './net/tokenAuthenticator.ts';
export type { TlsOptions } from './net/tlsOptions.ts';
export type {
  DescribedConfig,
  DescribedConfigs,
  TopicConfigUpdates,
  TopicConfigValues,
} from './admin/topicConfigs.ts';
export type { NewTopic, TopicChanges } from './admin/topics.ts';
export type {
  ClientQuotas,
  QuotaClient,
  UserQuotas,
  QuotaUpdates,
  QuotaValues,
} from './admin/quotas.ts';
export type { StorageQuota } from '../base/cluster/storageQuotas.ts';

/**
 * Connects to a cluster. Returns immediately; the first request opens a connection.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function connect(options: ClientOptions | SecretClientOptions): Promise<Client> {
  // Invalid options reject the promise.
  return new Promise((resolve) => {
    const resolved = withSecret(options);
    resolve(new Client(systemWorld(checkTls(settingsOf(resolved).tls)), resolved));
  });
}

/** Turns an `ERR` reply into an error. */
export function textFailure(reply: Extract<TextReply, { type: 'ERR' }>): WalrusError {
  return failureOfText(reply.message);
}

/** How to connect with the text protocol. */
export interface TextOptions {
  /** Response timeout in ms, default 15 s. */
  readonly timeoutMs?: number;
  /** Whether and how to use TLS, default false. */
  readonly tls?: boolean | TlsOptions;
  /** Authenticates as this user. Needs `password` and `tls`, because the password is sent. */
  readonly user?: string;
  /** The password of `user`, or a function that returns it. */
  readonly password?: ClientOptions['password'];
  /** An OIDC token, in place of a user. Needs `tls`. The connection closes when it expires. */
  readonly token?: ClientOptions['token'];
  /** Sends the password or token without TLS, for a service mesh. Default false. */
  readonly allowPlaintextCredentials?: boolean;
}

const TEXT_TIMEOUT_MS = 15_000;

const TEXT_OPTIONS: OptionsOf<TextOptions> = {
  call: 'connectText()',
  main: 'timeoutMs',
  kinds: { timeoutMs: number(0), tls: TLS, ...CREDENTIALS },
};

/**
 * Connects to one node with the text protocol.
 * @param options - A number is meant as `timeoutMs`.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function connectText(address: string, options: number | TextOptions = {}): TextClient {
  const checked = checkAddress('The address of connectText()', address);
  const given = typeof options === 'object' ? options : { timeoutMs: options };
  const { timeoutMs = TEXT_TIMEOUT_MS, tls = false, ...who } = checkOptions(TEXT_OPTIONS, given);
  const credentials = credentialsOf(TEXT_OPTIONS.call, { ...who, tls });
  if (credentials !== undefined && tls === false && who.allowPlaintextCredentials !== true) {
    const message = 'connectText() sends the password as plain text, so it needs the option tls';
    throw new WalrusError('INVALID_CONFIG', message);
  }
  return new TextClient(systemWorld(checkTls(tls)), checked, { timeoutMs, credentials });
}
export type { AcceptLossOptions, LostRecordsOptions } from './admin/clusterAdmin.ts';
export type { LostRange } from '../protocol/client/lostRecords.ts';
export type { RemoteLogDescription, VerifiedStep } from '../protocol/client/remoteLog.ts';
export type { JobTime } from '../protocol/jobTime.ts';
export type { JobState, ListedJob, FailedJob, ListedJobs } from '../protocol/client/queues.ts';
export type { QueueMode } from '../base/configs/groupConfigs.ts';
