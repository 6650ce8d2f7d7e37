/** ListRules: all ACLs, by principal, resource and name. */
import { isBasicRule } from '../../base/access.ts';
import type { AccessRule } from '../../base/access.ts';
import { RULE } from '../../base/accessFields.ts';
import { list, struct } from '../../base/fields.ts';
import type { Field, ValueOf } from '../../base/fields.ts';
import { NO_FIELDS, apiOf } from './codec.ts';

const ALL_RULES = list(RULE);

/** Clients of version 0 reject a response with a resource or operation that they do not know. */
const RULES: Field<readonly AccessRule[]> = {
  ...ALL_RULES,
  write(writer, rules, version) {
    ALL_RULES.write(writer, version === 0 ? rules.filter(isBasicRule) : rules);
  },
};

const RESPONSE = struct({ rules: RULES });
export type ListRulesResponse = ValueOf<typeof RESPONSE>;

export const listRules = apiOf({
  apiKey: 34,
  name: 'ListRules',
  versions: { min: 0, max: 1 },
  request: NO_FIELDS,
  response: RESPONSE,
});
