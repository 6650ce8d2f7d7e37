/** What all parts of the HTTP API share (docs/http-api.md). */
import { about, boolean, dictionary, either, nullable, number, object, string } from './schema.ts';
import type { ValueOf } from './schema.ts';

export const API_PATH = '/api/v1';
export const CONSOLE_PATH = '/console';

export const FAILURE = object({
  code: about(string, 'A Walrus error code, such as TOPIC_NOT_FOUND.'),
  message: string,
  retriable: boolean,
});
export type Failure = ValueOf<typeof FAILURE>;

/** New values of configs. A number or a boolean stands for its text. */
export const CONFIG_CHANGES = dictionary(nullable(either(either(string, number), boolean)));
export type ConfigChanges = ValueOf<typeof CONFIG_CHANGES>;
