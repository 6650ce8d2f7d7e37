/** The fields of `spec.config` that take their type and description from the node's settings. */
import { Type } from '@sinclair/typebox';
import type { TSchema } from '@sinclair/typebox';
import { settingOf } from '../../../node/config/settings.ts';
import type { SettingName } from '../../../node/config/settings.ts';
import { described, formed, listOf } from './fields.ts';
import { amountSetting, numberSetting } from './nodeSettings.ts';
import type { BoundedName } from './nodeSettings.ts';

const ITEMS_MAX = 32;

/**
 * A field of the CRD can never be removed, so a setting becomes one only by being listed here.
 * otherSettings.test.ts lists the settings that have no field.
 */
const OTHER_SETTINGS: readonly SettingName[] = [
  'auditFile',
  'schemaRegistryAuthFile',
  'logFile',
  'minReplicationFactor',
  'balancing',
  'redirectKafkaClients',
  'alwaysRotateLeaders',
  'raftTickInterval',
  'raftElectionTicks',
  'raftHeartbeatTicks',
  'upgradeHold',
  'groupInitialRebalanceDelay',
  'groupMinSessionTimeout',
  'maxTimestampAhead',
  'diskLowBytes',
  'diskReserveBytes',
  'scrubPeriod',
  'balanceBytesPerSecond',
  'compactionInterval',
  'compactionBytesPerSecond',
  'compactionMemoryBytes',
  'ioThreads',
];

/** Adds the fields that need no schema of their own. */
export function withOtherSettings<Fields extends object>(fields: Fields): Fields {
  const entries = OTHER_SETTINGS.map((name) => [name, Type.Optional(fieldOf(name))] as const);
  return { ...fields, ...Object.fromEntries(entries) };
}

function fieldOf(name: SettingName): TSchema {
  const setting = settingOf(name);
  const { description } = setting;
  if ('units' in setting) {
    return (setting.units as readonly unknown[]).length === 0
      ? numberSetting(name as BoundedName, description)
      : amountSetting(name as BoundedName, { description });
  }
  if (setting.isSwitch === true) return described(description, Type.Boolean());
  // The kubelet expands `$` in variables.
  const text = formed({ maxLength: 253, pattern: '^[^$]*$', words: 'a text without $' });
  return described(description, setting.isList ? listOf(text, ITEMS_MAX) : text);
}
