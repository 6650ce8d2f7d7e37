/** DeclarePolicies: a node's values of the settings that decide what the cluster keeps (C9). */
import { ACCESS_MODE, modeAfter } from '../accessMode.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { hadFeature } from '../earlierLevels.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';

/** Keeps the node's other values. A late proposal of an earlier boot is corrected by the next. */
export function declarePolicies(
  state: MutableMetadata,
  { nodeId, values }: CommandOf<'DeclarePolicies'>,
): ApplyResult {
  if (!state.nodes.has(nodeId))
    return refuse('CONFLICT', `Cannot record the settings of node ${nodeId}: it is not registered`);
  const declared = new Map(state.policies.get(nodeId));
  for (const { name, value } of values) declared.set(name, value);
  state.policies.set(nodeId, declared);
  const mode = values.findLast(({ name }) => name === ACCESS_MODE)?.value;
  if (mode !== undefined && hadFeature(state, 'accessModes'))
    state.accessMode = modeAfter(state, nodeId, mode);
  return done();
}
