/** DeleteGroup and DeleteEmptyGroup: delete a group without members. */
import { struct } from '../../base/binary/fields.ts';
import { GROUP_NAME, NO_FIELDS, apiOf } from './codec.ts';

export const deleteGroup = apiOf({
  apiKey: 11,
  name: 'DeleteGroup',
  request: struct({ group: GROUP_NAME }),
  response: NO_FIELDS,
});

/** The same. Up to release 0.9.0, only this request checks for members, so clients send it. */
export const deleteEmptyGroup = apiOf({
  apiKey: 87,
  name: 'DeleteEmptyGroup',
  request: struct({ group: GROUP_NAME }),
  response: NO_FIELDS,
});
