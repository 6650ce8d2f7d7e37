/** The fields of `spec.config` for the HTTP API and the console. */
import { Type } from '@sinclair/typebox';
import { described, hostName, listOf } from './fields.ts';

const HOSTS_MAX = 32;

export const HTTP_API_FIELDS = {
  httpApi: Type.Optional(
    described(
      'Serve the HTTP API and the web console on the http port: see docs/console.md. Without access control, whoever reaches that port can then read and change everything. Default: false.',
      Type.Boolean(),
    ),
  ),
  httpAllowedHosts: Type.Optional(
    described(
      'Host names for the HTTP API and the console, such as that of an Ingress. The names of the admin Service are always allowed.',
      listOf(hostName(), HOSTS_MAX),
    ),
  ),
  schemaRegistryUrl: Type.Optional(
    described(
      'A Confluent-compatible schema registry, with which the console decodes records.',
      Type.String({ maxLength: 2048, pattern: '^https?://[-A-Za-z0-9._~:/%]+$' }),
    ),
  ),
};
