/**
 * DescribeSettings: the settings that hold for a topic, where each comes from, and the size that
 * its retention applies to.
 */
import { choice, list, omissible, struct, u64 } from '../../base/fields.ts';
import type { ValueOf } from '../../base/fields.ts';
import { SETTING_NAME } from '../../base/topicSettingFields.ts';
import { TOPIC_NAME, apiOf } from './codec.ts';

const REQUEST = struct({
  /** undefined: the cluster's defaults. */
  topic: omissible(TOPIC_NAME),
});
export type DescribeSettingsRequest = ValueOf<typeof REQUEST>;

const SOURCE = choice({ topic: 0, default: 1, 'built-in': 2 }, 'the source of a setting');
export type SettingSource = ValueOf<typeof SOURCE>;

const RESPONSE = struct({
  settings: list(
    struct({
      name: SETTING_NAME,
      /** In milliseconds or bytes; 2^53-1 for unlimited. */
      value: u64,
      source: SOURCE,
    }),
  ),
  /** The largest record that this node's frames have room for, whatever the settings say. */
  frameRecordBytes: u64,
  /** Of one copy of the sealed segments whose size is recorded; undefined for the defaults. */
  sealedBytes: omissible(u64),
});
export type DescribeSettingsResponse = ValueOf<typeof RESPONSE>;

export const describeSettings = apiOf({
  apiKey: 21,
  name: 'DescribeSettings',
  request: REQUEST,
  response: RESPONSE,
});
