/**
 * The settings of a topic: their names, limits and meanings, for the metadata, both protocols, the
 * client library, the command line and the documentation. A topic only has the settings that were
 * set for it. Missing ones come from the cluster's defaults, and then from `fallback`.
 */
import type { NamedNumbers, NumberChanges, NumberKinds } from './namedNumbers.ts';
import { GIB, KIB, MIB } from './units.ts';

const MINUTE_MS = 60_000;
const YEAR_MS = 366 * 24 * 60 * MINUTE_MS;

export const TOPIC_SETTINGS = {
  retentionMs: {
    flag: 'retention',
    unit: 'ms',
    min: 1000,
    max: 100 * YEAR_MS,
    mayBeUnlimited: true,
    help: 'Deletes a sealed segment this long after it was sealed.',
  },
  retentionBytes: {
    flag: 'retention-bytes',
    unit: 'bytes',
    min: 1,
    max: 1024 * 1024 * GIB,
    mayBeUnlimited: true,
    help: 'Deletes the oldest sealed segments of a partition, but keeps at least this many bytes of sealed segments.',
  },
  segmentBytes: {
    flag: 'segment-bytes',
    unit: 'bytes',
    min: 64 * KIB,
    max: 1024 * GIB,
    mayBeUnlimited: false,
    help: 'Closes a segment at this size.',
  },
  segmentMs: {
    flag: 'segment-age',
    unit: 'ms',
    min: 1000,
    max: 10 * YEAR_MS,
    mayBeUnlimited: false,
    help: 'Closes a segment that has records at this age.',
  },
  maxRecordBytes: {
    flag: 'max-record-bytes',
    unit: 'bytes',
    min: 1,
    max: 64 * MIB,
    mayBeUnlimited: false,
    help: 'Refuses larger records: key, value and headers together.',
  },
} as const satisfies NumberKinds;

export type TopicSettingName = keyof typeof TOPIC_SETTINGS;

/** Values in milliseconds or bytes. */
export type TopicSettings = NamedNumbers<TopicSettingName>;

/** Changes of settings: null resets one to the default. */
export type TopicSettingChanges = NumberChanges<TopicSettingName>;

export const TOPIC_SETTING_NAMES = Object.keys(TOPIC_SETTINGS) as readonly TopicSettingName[];
