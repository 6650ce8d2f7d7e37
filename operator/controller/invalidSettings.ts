/**
 * Reads a cluster's settings as its nodes would, before a pod gets them. The schema cannot know
 * every rule, and a stricter one could make stored objects impossible to edit.
 */
import { SETTING_NAMES, settingOf, variablesOf } from '../../node/config/settings.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { environmentOf } from '../desired/environment.ts';
import type { Finding } from '../plan/step.ts';

/** The kubelet replaces such a reference, so the node sees another value. */
const REFERENCE = '$(';
const VARIABLES = SETTING_NAMES.flatMap((name) =>
  variablesOf(name).map((variable) => ({ name, variable })),
);

export function findInvalidSettings(cluster: WalrusCluster): readonly Finding[] {
  const values = new Map(environmentOf(cluster).map(({ name, value = '' }) => [name, value]));
  const problems = VARIABLES.flatMap(({ name, variable }) => {
    const value = values.get(variable) ?? '';
    if (value === '' || value.includes(REFERENCE)) return [];
    const parsed = settingOf(name).parse([value]);
    const field = name in (cluster.spec.config ?? {}) ? `spec.config.${name}` : name;
    if (parsed.ok) return [];
    // Without quotes, YAML takes the word off for false.
    return [`${field} "${value}": ${parsed.problem.replace(/\boff\b/, '"off" in quotes')}`];
  });
  if (problems.length === 0) return [];
  const message = `The nodes would reject ${problems.join('; ')}. No pod is changed until the spec is fixed`;
  return [{ type: 'ConfigurationValid', reason: 'Refused', message }];
}
