/** docs/reference/kafka-topic-configs.md. A test compares; `UPDATE_GOLDEN=1` rewrites it. */
import {
  HONOURED_CONFIGS,
  REJECTED_CONFIGS,
  TOPIC_CONFIGS,
  TOPIC_CONFIG_NAMES,
} from '../../base/configs/topicConfigs.ts';
import type { TopicConfigName } from '../../base/configs/topicConfigs.ts';
import { NUMERIC_CONFIGS, aliasOf } from '../../base/configs/storedConfigs.ts';

const INTRODUCTION = `# Topic configs

Each topic config of Kafka 4.4 is **honoured**, **accepted** (validated, stored and described, but without effect) or **rejected** with INVALID_CONFIG.
This file is generated from \`base/configs/topicConfigs.ts\`.

| where | how to set one |
|---|---|
| Kafka tools | \`kafka-configs --bootstrap-server 127.0.0.1:9091 --alter --topic orders --add-config compression.type=zstd\` |
| command line | \`walrus topic alter orders --config compression.type=zstd\`; the value \`default\` resets it |
| client library | \`admin.alterTopic('orders', { configs: { 'compression.type': 'zstd' } })\` |
| WalrusTopic | \`spec.settings: { compression.type: zstd, min.insync.replicas: "2" }\`; a config with an alias goes [by that alias](kubernetes-reference.md) |

Configs apply immediately, to all protocols. To set the default for all topics, use \`walrus topic alter --defaults\`, or the broker config with
\`kafka-configs --entity-type brokers --entity-default\`.

| config | status | notes | values | default | broker config |
|---|---|---|---|---|---|`;

const NOTES = `
## Differences from Kafka

- By default, Walrus keeps records forever (Kafka: 7 days), closes segments after a day (7 days), and accepts any future timestamp (one hour ahead, as with [maxTimestampAhead](configuration.md#maxtimestampahead) set to 1h).
- With five replicas, \`min.insync.replicas=4\` needs all replicas of the open segment, so one node that is down can block \`acks=all\`.
  Consumers see a record once a majority has it, regardless of this config.
- With LogAppendTime, the response to a deduplicated retry has the time of the retry. The stored record keeps its own.

## Aliases

Five configs have an [alias with units](configuration.md#topic-settings), such as \`--retention 7d\`. Setting either replaces the other.
\`maxRecordBytes\` limits each record before compression, whereas \`max.message.bytes\` limits the compressed batch.
`;

/** Returns the whole document. */
export function topicConfigsDocument(): string {
  const rejected = [...REJECTED_CONFIGS].map(
    ([name, reason]) => `| \`${name}\` | rejected | Rejected because ${reason}. | | | |`,
  );
  return [INTRODUCTION, ...TOPIC_CONFIG_NAMES.map(rowOf), ...rejected, NOTES].join('\n');
}

function rowOf(name: TopicConfigName): string {
  const { type, default: value, broker, help } = TOPIC_CONFIGS[name];
  const alias = aliasOf(name);
  const notes = [help];
  if (alias !== undefined) notes.push(`Alias: \`--${NUMERIC_CONFIGS[alias].flag}\`.`);
  const cells = [
    `\`${name}\``,
    name in HONOURED_CONFIGS ? 'honoured' : 'accepted',
    notes.join(' '),
    type.expected,
    value ?? '[node setting](configuration.md)',
    broker === undefined ? '' : `\`${broker}\``,
  ];
  return `| ${cells.join(' | ')} |`;
}
