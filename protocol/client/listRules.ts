/** ListRules: all ACLs, by principal, resource and name. */
import { RULE } from '../../base/accessFields.ts';
import { list, struct } from '../../base/fields.ts';
import type { ValueOf } from '../../base/fields.ts';
import { NO_FIELDS, apiOf } from './codec.ts';

const RESPONSE = struct({ rules: list(RULE) });
export type ListRulesResponse = ValueOf<typeof RESPONSE>;

export const listRules = apiOf({
  apiKey: 34,
  name: 'ListRules',
  request: NO_FIELDS,
  response: RESPONSE,
});
