/**
 * docs/configuration.md, from the table of settings. A test compares; `UPDATE_GOLDEN=1` rewrites
 * it.
 */
import type { NumberKind } from '../../base/namedNumbers.ts';
import { ALL_BYTE_UNITS, ALL_TIME_UNITS, showQuantity } from '../../base/quantity.ts';
import { TOPIC_SETTINGS, TOPIC_SETTING_NAMES } from '../../base/topicSettings.ts';
import type { TopicSettingName } from '../../base/topicSettings.ts';
import { SECTIONS, flagsOf, settingOf, variablesOf } from './settings.ts';
import type { SettingName } from './settings.ts';

const INTRODUCTION = `# Configuration of a node

A node takes each setting from the first place that has it: the command line of \`walrus node\`, the environment, the configuration file,
the default. \`walrus node --print-config\` shows each value with its source.

- **Flags**: \`--max-frame-bytes 2MiB\` or \`--max-frame-bytes=2MiB\`.
- **Environment**: \`WALRUS_MAX_FRAME_BYTES=2MiB\`. Empty variables are ignored, and so are those that Kubernetes sets for Services
  (\`WALRUS_..._SERVICE_HOST\`, \`tcp://...\`).
- **File**: \`--config FILE\` or \`WALRUS_CONFIG=FILE\`. It holds one JSON object: \`{"maxFrameBytes": "2MiB", "join": ["a:6001"]}\`.

Sizes without a unit are bytes, times without a unit are milliseconds. With an unknown setting, a value out of range or two values that
contradict each other, the node does not start. It reports all these errors at once (\`INVALID_CONFIG\`).

Topics have their own settings, which you can change at any time: see [topic settings](#topic-settings).

This file is generated from \`node/config/settings.ts\` and \`base/topicSettings.ts\`.
`;

/** The whole document. */
export function configurationDocument(): string {
  const sections = Object.entries(SECTIONS).map(([title, section]) => {
    const entries = (Object.keys(section) as SettingName[]).map(entryOf);
    return `\n## ${title}\n\n${entries.join('\n')}`;
  });
  return `${INTRODUCTION}${sections.join('')}\n${TOPICS}\n${topicTable()}\n\n${RETENTION}`;
}

const TOPICS = `## Topic settings

A topic takes each setting from the first place that has it: the topic itself, the cluster's defaults for topics, the built-in value. \`describe\`
shows each value with its source. A change takes effect at once, without a restart:

\`\`\`
walrus topic create orders --partitions 3 --retention 7d
walrus topic alter orders --retention 30d --max-record-bytes 100kB
walrus topic alter orders --retention default --partitions 12
walrus topic alter --defaults --retention 90d
walrus topic describe orders
\`\`\`

- **Limits of segments** also hold for segments that are open already. An empty segment is not closed by its age.
- **A short retention** also closes segments: at \`--segment-age\` or at \`--retention\`, whichever is shorter.
- **\`--max-record-bytes\`** may exceed [\`maxFrameBytes\`](#maxframebytes). Text and binary requests must still fit into
  [\`maxConnectionInFlightBytes\`](#maxconnectioninflightbytes). A producer of the client library learns the limit when it is created. A batch with a record that
  is too large is rejected as a whole.
- **\`--config NAME=VALUE\`** sets any of [Kafka's topic configs](kafka-topic-configs.md).
- **More partitions**: running producers and consumers use them within seconds, see [client.md](client.md#partitions-and-order).
- **During an upgrade**, these commands fail with \`FEATURE_UNAVAILABLE\` until all nodes run a version that knows them.

Programs use the same settings in \`client.admin\`, in milliseconds and bytes: \`createTopic\`, \`alterTopic\`, \`alterDefaults\`, \`describeTopic\`.
`;

const RETENTION = `### What retention deletes

Retention deletes whole segments, the oldest first, and never the open one.

- **By age**: the age counts from when the segment was sealed, not from the times of its records. So a record stays for at least \`--retention\`, and at
  most for as long again as its segment was open. Old records that you import are not deleted at once.
- **By size**: the segments that are left, including the open one, have at least \`--retention-bytes\`. A partition takes up to this and one more segment, on
  each of its replicas. With both limits, a segment goes when the first one says so.
- **Space** is released within seconds, and USED in \`walrus node list\` falls; the files of a disk do not shrink. This also works on a full disk and for an idle topic.
  FREE includes freed blocks of every size, except 4 MiB of each small size. A batch needs one block that can hold it, so a disk with only small free blocks rejects large batches.
- **Segment size**: without \`--segment-bytes\`, a segment is sealed at the smallest of \`maxSegmentBytes\`, \`--retention-bytes\` and 1/64 of its leader's volume (about 160 MiB of 10 GiB;
  less if the node leads more than five partitions). The last two never reduce it below 16 MiB. Retention by size cannot shrink a partition that is one large segment:
  use \`walrus topic delete-records\` or \`--retention\`, which delete all of it.
- **Small segments** take more space than their records. A copy grows by blocks of 16 KiB, 128 KiB, 1 MiB and then 4 MiB each, so a segment of 256 KiB takes 1.1 MiB, and one
  of 1.2 MiB takes 5.1 MiB. \`--retention-bytes\` and \`walrus topic list\` count the records; USED and \`DISK_FULL\` count the blocks. With segments of 64 MiB or more,
  the difference is at most about 6 %.
- **Clocks**: the time is what most nodes' clocks show. If most of them are wrong, segments go too early or too late by as much.
- **Consumers** that come too late go on at the oldest record that is left and are told how many they missed ([client.md](client.md#records-that-are-gone-or-cannot-be-read)).
  \`GET\` goes on as well; the node's log says what it skipped.

The metrics \`walrus_retention_segments_total\` and \`walrus_retention_bytes_total\` count what was deleted, by \`reason\`: \`age\` or \`bytes\`.
`;

const BUILT_IN: Readonly<Record<TopicSettingName, string>> = {
  retentionMs: 'unlimited',
  retentionBytes: 'unlimited',
  segmentBytes: '[`maxSegmentBytes`](#maxsegmentbytes)',
  segmentMs: '[`maxSegmentAge`](#maxsegmentage)',
  maxRecordBytes: 'what fits into [`maxFrameBytes`](#maxframebytes)',
};

function topicTable(): string {
  const rows = TOPIC_SETTING_NAMES.map((name) => {
    const { flag, unit, min, max, mayBeUnlimited, help }: NumberKind = TOPIC_SETTINGS[name];
    const units = unit === 'ms' ? ALL_TIME_UNITS : ALL_BYTE_UNITS;
    const range = `${showQuantity(min, units)} to ${showQuantity(max, units)}`;
    const values = mayBeUnlimited ? `${range}, unlimited` : range;
    return `| \`--${flag}\` | \`${name}\` | ${help} | ${values} | ${BUILT_IN[name]} |`;
  });
  const head = '| flag | in programs | meaning | values | built in |\n|---|---|---|---|---|';
  return [head, ...rows].join('\n');
}

function entryOf(name: SettingName): string {
  const setting = settingOf(name);
  const flags = flagsOf(name).map((flag) => `\`--${flag}\``);
  const variables = variablesOf(name).map((variable) => `\`${variable}\``);
  const value = setting.format(setting.default);
  return [
    `### \`${name}\``,
    '',
    setting.description,
    '',
    `- Flag: ${flags.join(', also ')}`,
    `- Environment: ${variables.join(', also ')}`,
    `- Value: ${setting.range}`,
    `- Default: ${value === '' ? 'empty' : `\`${value}\``}`,
    '',
  ].join('\n');
}
