/** The settings of the HTTP API and the console. */
import { OPTIONAL_FILE, names, text, toggle } from '../kinds.ts';

export const HTTP_API = {
  httpApi: toggle({
    default: false,
    description:
      'Serves the HTTP API and the web console on the HTTP port. Without access control, ' +
      'whoever reaches that port can then read and change everything (docs/http-api.md).',
  }),
  httpAllowedHosts: names({
    default: [],
    description:
      'Host names, without a port, under which the API and the console may be requested. ' +
      'IP addresses, localhost and the HTTP host are always allowed.',
  }),
  httpTrustedProxies: names({
    default: [],
    description:
      'IP addresses or CIDR ranges of proxies whose `X-Forwarded-Proto` and `X-Forwarded-For` ' +
      'headers are trusted, such as an Ingress that terminates TLS (docs/authentication.md#behind-a-proxy).',
  }),
  httpBasePath: text({
    default: '',
    pattern: /^(\/[A-Za-z0-9_-]+)*$/,
    range: 'a path like /walrus, or empty',
    description:
      'Also serves the API and the console under this path, for a proxy that does not strip it.',
  }),
  schemaRegistryUrl: text({
    default: '',
    pattern: /^$|^https?:\/\/[^\s@?#]+$/,
    range: 'an http or https URL without credentials, or empty',
    description:
      'An outside schema registry, with which the console decodes records instead of the built-in one.',
  }),
  schemaRegistryAuthFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description: 'A file with `USER:PASSWORD` for the schema registry, reread for each request.',
  }),
};
