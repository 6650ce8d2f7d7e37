/**
 * docs/reference/configuration.md, from the table of settings. A test compares; `UPDATE_GOLDEN=1`
 * rewrites it.
 */
import type { NumberKind } from '../../base/configs/namedNumbers.ts';
import { ALL_BYTE_UNITS, ALL_TIME_UNITS, showQuantity } from '../../base/text/quantity.ts';
import { NUMERIC_CONFIGS, NUMERIC_CONFIG_NAMES } from '../../base/configs/storedConfigs.ts';
import type { NumericConfigName } from '../../base/configs/storedConfigs.ts';
import { SECTIONS, flagsOf, settingOf, variablesOf } from './settings.ts';
import type { SettingName } from './settings.ts';

const INTRODUCTION = `# Node configuration

Flags of \`walrus node\` override the environment, which overrides the configuration file. \`walrus node --print-config\` shows each value and its source.

- **Flags**: \`--max-frame-bytes 2MiB\` or \`--max-frame-bytes=2MiB\`.
- **Environment**: \`WALRUS_MAX_FRAME_BYTES=2MiB\`. Empty variables are ignored, and so are those that Kubernetes sets for Services
  (\`WALRUS_..._SERVICE_HOST\`, \`tcp://...\`).
- **File**: \`--config FILE\` or \`WALRUS_CONFIG=FILE\`. It holds one JSON object: \`{"maxFrameBytes": "2MiB", "join": ["a:6001"]}\`.

A size has the unit KiB, MiB or GiB, and a time ms, s, m, h or d. The default units are bytes and milliseconds. For a list, separate the items by commas, or repeat the setting.

Unknown, out-of-range or conflicting settings prevent startup and are reported together (\`INVALID_CONFIG\`). So do [security settings that would have no effect](../security.md#an-open-node).

Retention is a [topic setting](#topic-settings). This file is generated from \`node/config/settings/\` and \`base/configs/storedConfigs.ts\`.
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

A topic's own value overrides the cluster default, which overrides the built-in one. Changes apply immediately; \`describe\` shows each value and its source.

\`\`\`
walrus topic create orders --partitions 3 --retention 7d
walrus topic alter orders --retention 30d --max-record-bytes 100kB
walrus topic alter orders --retention default --partitions 12
walrus topic alter --defaults --retention 90d
walrus topic describe orders
\`\`\`

- **Segment limits** also apply to open segments. A non-empty segment rolls over at \`--segment-age\` or \`--retention\`, whichever is shorter.
- **\`--max-record-bytes\`** may exceed [\`maxFrameBytes\`](#maxframebytes), but text and binary requests must fit into
  [\`maxConnectionInFlightBytes\`](#maxconnectioninflightbytes). The library's producer reads the limit when it is created. There, an oversized record fails alone. From a Kafka client, it fails its whole batch.
- **\`--config NAME=VALUE\`** sets any [Kafka topic config](kafka-topic-configs.md).
- **New partitions** are picked up by [running clients](../client.md#producing) within seconds.
- **During an [upgrade](../upgrading.md)**, new configs fail with \`FEATURE_UNAVAILABLE\` until it is finalized.

\`client.admin\` takes the same settings in milliseconds and bytes: \`createTopic\`, \`alterTopic\`, \`alterDefaultConfigs\`, \`describeTopic\`.
`;

const RETENTION = `### What retention deletes

Retention deletes whole sealed segments, oldest first, when either limit is reached. It never deletes the open segment.

- **By age**: age counts from the seal, not from record timestamps, so imported old records do not expire early. A record stays for \`--retention\`, plus at most the time that its segment was open.
- **By size**: each replica keeps at least \`--retention-bytes\`, including the open segment, and at most one segment more.
- **One large segment** therefore stays until \`--retention-bytes\` of newer records follow it. \`walrus topic alter TOPIC\` warns about this and prints the
  \`walrus topic delete-records\` command that deletes the whole segment; \`--retention\` also frees it.
- **Segment size**: without \`--segment-bytes\`, it is the smallest of \`maxSegmentBytes\`, \`--retention-bytes\` and 1/64 of the leader's volume
  (about 160 MiB of 10 GiB; less if it leads over five partitions). The last two never reduce it below 16 MiB.
- **Space** is released within seconds, even on a full disk or for an idle topic: USED in \`walrus node list\` falls, but files do not shrink.
  FREE counts all freed blocks except 4 MiB of each small size. A batch must fit into one block, so a disk with only small free blocks rejects large batches.
- **Overhead**: a replica grows by blocks of 16 KiB to 4 MiB. With small batches, the unused space is at most half its size, or 128 KiB. From 64 MiB,
  the overhead is at most about 6%. \`--retention-bytes\` and \`walrus topic list\` count records; USED and \`DISK_FULL\` count blocks.
- **Clocks**: retention follows the majority of the nodes' clocks, including any error they share.
- **Lagging consumers** resume at the log start offset and [learn how many records they missed](../client.md#records-that-are-gone-or-cannot-be-read). For \`GET\`, the node logs the gap.

\`walrus_retention_segments_total\` and \`walrus_retention_bytes_total\` count deletions by \`reason\`: \`age\` or \`bytes\`.
`;

const BUILT_IN: Readonly<Record<NumericConfigName, string>> = {
  retentionMs: 'unlimited',
  retentionBytes: 'unlimited',
  segmentBytes: '[`maxSegmentBytes`](#maxsegmentbytes)',
  segmentMs: '[`maxSegmentAge`](#maxsegmentage)',
  maxRecordBytes: 'what fits into [`maxFrameBytes`](#maxframebytes)',
};

function topicTable(): string {
  const rows = NUMERIC_CONFIG_NAMES.map((name) => {
    const { flag, unit, min, max, mayBeUnlimited, help }: NumberKind = NUMERIC_CONFIGS[name];
    const units = unit === 'ms' ? ALL_TIME_UNITS : ALL_BYTE_UNITS;
    const range = `${showQuantity(min, units)} to ${showQuantity(max, units)}`;
    const values = mayBeUnlimited ? `${range}, unlimited` : range;
    return `| \`--${flag}\` | \`${name}\` | ${help} | ${values} | ${BUILT_IN[name]} |`;
  });
  const head = '| flag | in programs | meaning | values | built in |\n|---|---|---|---|---|';
  return [head, ...rows].join('\n');
}

/** Leaves out what the introduction says of all settings. */
function shortRangeOf(range: string): string {
  return range.replace(/ \(units .*?\)/, '').replace(/; separate several by .*/, ' (a list)');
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
    `- ${[...flags, ...variables].join(', ')}`,
    `- Value: ${shortRangeOf(setting.range)}`,
    `- Default: ${value === '' ? 'empty' : `\`${value}\``}`,
    '',
  ].join('\n');
}
