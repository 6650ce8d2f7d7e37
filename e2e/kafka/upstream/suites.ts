/** Which of Kafka's test classes each suite runs. */
import type { UpstreamSuite } from '../../../scripts/ci/kafkaSuites.ts';
import type { PackageName } from '../install.ts';

export interface Selection {
  readonly jars: PackageName;
  /** Each matches the end of a class name, without `Test`. */
  readonly classes: readonly RegExp[];
}

export const SELECTIONS: Readonly<Record<UpstreamSuite, Selection>> = {
  core: {
    jars: 'brokerTests',
    classes: [/kafka\.api\.Plaintext(AdminIntegration|ProducerSend|ConsumerAssignors)/],
  },
  requests: {
    jars: 'brokerTests',
    classes: [
      /kafka\.server\.(?!Streams|Sasl|EdgeCase|AlterReplica|ApiVersions)\w+Request/,
      /kafka\.server\.(ConsumerProtocolMigration|AddPartitionsToTxnRequestServer)/,
    ],
  },
  tools: {
    jars: 'brokerTests',
    classes: [
      /apache\.kafka\.tools\.(?!streams|.*(Sasl|Authoriz|Acl|Delegation|Jmx|Connect|Push|Dump|ResetInteg|Format)).*/,
    ],
  },
  clients: {
    jars: 'clientTests',
    classes: [
      /kafka\.api\.(PlaintextConsumer(?!Assignors).*|ConsumerTopicCreation|LogAppendTime)/,
      /kafka\.api\.(test\.)?Producer(FailureHandling|SendWhileDeletion|Compression)/,
      /kafka\.api\.Transactions(WithMaxInFlightOne)?/,
      /kafka\.admin\.(ListOffsetsIntegration|DeleteTopic|AdminFenceProducers|AddPartitions)/,
      /kafka\.clients\.consumer\.ConsumerIntegration/,
      /kafka\.server\.(Metadata|Produce|CreateTopics|ClientQuotas)Request/,
    ],
  },
  streams: {
    jars: 'streamsTests',
    classes: [
      /\.(Eos|EOSUncleanShutdown|StandbyTaskEOS|GlobalKTable(EOS)?|Rebalance)Integration/,
      /\.(Restore|SuppressionDurability|KTableSourceTopicRestart|LagFetch)Integration/,
      /\.(InternalTopic|PurgeRepartitionTopic|RegexSource|JoinWithIncompleteMetadata)Integration/,
      /\.(Reset|ResetPartitionTime|FineGrainedAutoReset|KafkaStreamsCloseOptions)Integration/,
      /\.(KStreamRepartition|KStreamAggregation|TaskMetadata|SmokeTestDriver)Integration/,
    ],
  },
};
