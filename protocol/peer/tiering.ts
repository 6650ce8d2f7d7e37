/** Requests about the object store, from feature level 4. */
import { struct, text } from '../../base/fields.ts';
import type { BackupProgress, TieringReport } from '../admin/tiering.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { NOTHING, apiOf } from '../client/codec.ts';
import { json } from './admin.ts';

/** TieringReport: the metadata leader asks each node. */
export const TIERING_REPORT = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 90,
  name: 'TieringReport',
  request: NOTHING,
  response: json<TieringReport>(),
});

/** BackUp: to the metadata leader. The ticket is '' at first, then that of the last response. */
export const BACK_UP = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 91,
  name: 'BackUp',
  request: struct({ ticket: text }),
  response: json<BackupProgress>(),
});
