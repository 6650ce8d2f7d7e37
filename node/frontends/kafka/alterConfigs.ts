/** AlterConfigs and IncrementalAlterConfigs, for topics, groups and the cluster's defaults. */
import { itemsOf } from '../../../base/configs/configTypes.ts';
import { WalrusError } from '../../../base/errors.ts';
import { GROUP_CONFIG_NAMES } from '../../../base/configs/groupConfigs.ts';
import {
  TOPIC_CONFIGS,
  TOPIC_CONFIG_NAMES,
  isConfigName,
} from '../../../base/configs/topicConfigs.ts';
import type { ConfigChanges, StoredConfigs } from '../../../base/configs/storedConfigs.ts';
import type { GroupConfigChange } from '../../../protocol/client/queues.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import type { alterConfigs as replaceApi } from '../../../protocol/kafka/messages/alterConfigs.ts';
import type { incrementalAlterConfigs as api } from '../../../protocol/kafka/messages/incrementalAlterConfigs.ts';
import { checkTopicName } from '../../../protocol/topicName.ts';
import type { KafkaCall } from './call.ts';
import { canonicalValue, invalidConfig, ownerOf } from './configs.ts';
import type { ConfigOwner } from './configs.ts';
import { eachOnce } from './eachOnce.ts';
import { checkedGroup } from './groupConfigs.ts';

type Request = RequestOf<typeof api>;
type Alteration = Request['resources'][number];
type Change = Alteration['configs'][number];

const OPERATION = { SET: 0, DELETE: 1, APPEND: 2, SUBTRACT: 3 } as const;
/** Kafka's tools do not know these, so omitting them must not end a backup, or delete jobs. */
const KEPT_CONFIGS: ReadonlySet<string> = new Set(['backup.enable', 'queue.holds']);
const RESET_ALL: ConfigChanges = Object.fromEntries(
  TOPIC_CONFIG_NAMES.filter((name) => !KEPT_CONFIGS.has(name)).map((name) => [name, null]),
);

/** Replaces all configs of each resource: those that the request omits return to their defaults. */
export async function alterConfigs(
  { resources, validateOnly }: RequestOf<typeof replaceApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof replaceApi>> {
  const sets = resources.map(({ configs, ...resource }) => ({
    ...resource,
    configs: configs.map((config) => ({ ...config, configOperation: OPERATION.SET })),
  }));
  return await alter({ resources: sets, validateOnly }, call, RESET_ALL);
}

/** Changes only the configs that the request names. */
export async function incrementalAlterConfigs(
  request: Request,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  return await alter(request, call, {});
}

async function alter(
  { resources, validateOnly }: Request,
  call: KafkaCall,
  resets: ConfigChanges,
): Promise<ResponseOf<typeof api>> {
  const { node, topics } = call.services;
  const responses = await eachOnce(resources, call, {
    keyOf: ({ resourceType, resourceName }) => `${resourceType} ${resourceName}`,
    async serve(resource) {
      const { resourceType, resourceName: name, configs } = resource;
      const owner = ownerOf(resource);
      if (owner === 'group') {
        const request = {
          group: checkedGroup(name),
          changes: groupChangesOf(resource, resets === RESET_ALL),
        };
        await call.services.queueAdmin.configure(call.principal, request, {
          isOnlyChecked: validateOnly,
        });
        return { resourceType, resourceName: name };
      }
      const editor = topics.configEditor(call.principal, owner === 'topic' ? name : undefined);
      checkAlteration(resource, owner);
      if (owner === 'topic') checkTopicName(name);
      // A node has no dynamic configs of its own to delete.
      else if (name !== '') return { resourceType, resourceName: name };
      const present = (await editor.current())?.configs ?? node.metadata.topicDefaults;
      const changes = { ...resets, ...changesOf(configs, owner, present) };
      await editor.alter({ changes }, { isOnlyChecked: validateOnly });
      return { resourceType, resourceName: name };
    },
    failed: ({ resourceType, resourceName }, failure) => ({
      resourceType,
      resourceName,
      ...failure,
    }),
  });
  return { responses };
}

function groupChangesOf(resource: Alteration, resetsOthers: boolean): GroupConfigChange[] {
  checkAlteration(resource, 'group');
  const changes = resource.configs.map(({ name, value, configOperation }) => {
    if (configOperation > OPERATION.DELETE)
      throw invalidConfig(`APPEND and SUBTRACT need a list, and ${name} is not one`);
    return { name, value: configOperation === OPERATION.SET ? value : null };
  });
  return [
    ...(resetsOthers ? GROUP_CONFIG_NAMES : []).map((name) => ({ name, value: null })),
    ...changes,
  ];
}

function checkAlteration({ resourceName, configs }: Alteration, owner: ConfigOwner): void {
  if (new Set(configs.map(({ name }) => name)).size < configs.length) {
    throw new WalrusError('MALFORMED', 'The request names a config more than once');
  }
  if (
    configs.some(
      ({ value, configOperation }) => value === null && configOperation !== OPERATION.DELETE,
    )
  ) {
    throw new WalrusError('MALFORMED', 'A config cannot be set to null');
  }
  if (
    configs.some(
      ({ configOperation }) => configOperation < 0 || configOperation > OPERATION.SUBTRACT,
    )
  ) {
    throw new WalrusError('MALFORMED', 'The request has an unknown config operation');
  }
  if (owner === 'topic' && resourceName === '')
    throw new WalrusError('MALFORMED', 'The topic name is empty');
  const setsValue = configs.some(({ configOperation }) => configOperation !== OPERATION.DELETE);
  if (owner === 'broker' && resourceName !== '' && setsValue) {
    throw invalidConfig(
      'all nodes share their dynamic configs; omit the broker id (--entity-default)',
    );
  }
}

function changesOf(
  configs: readonly Change[],
  owner: ConfigOwner,
  present: StoredConfigs,
): ConfigChanges {
  const entries = configs.flatMap((change): [string, string | null][] => {
    const name =
      owner === 'topic'
        ? change.name
        : TOPIC_CONFIG_NAMES.find((each) => TOPIC_CONFIGS[each].broker === change.name);
    if (change.configOperation === OPERATION.DELETE) {
      return name !== undefined && isConfigName(name) ? [[name, null]] : [];
    }
    if (name !== undefined)
      return [[name, canonicalValue(name, textOf({ ...change, name }, present))]];
    throw invalidConfig(
      `only the defaults of topic configs are dynamic, and ${change.name} is not one`,
    );
  });
  return Object.fromEntries(entries);
}

function textOf({ name, value, configOperation }: Change, present: StoredConfigs): string | null {
  if (configOperation === OPERATION.SET) return value;
  if (!isConfigName(name) || TOPIC_CONFIGS[name].type.name !== 'list') {
    throw invalidConfig(`APPEND and SUBTRACT need a list, and ${name} is not one`);
  }
  const items = itemsOf(present[name] ?? TOPIC_CONFIGS[name].default ?? '');
  const given = new Set(itemsOf(value ?? ''));
  const isAppend = configOperation === OPERATION.APPEND;
  return (isAppend ? [...items, ...given] : items.filter((item) => !given.has(item))).join(',');
}
