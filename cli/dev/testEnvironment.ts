/** What the nodes of `walrus/testing` inherit of their caller's environment. Pure. */

/** Node settings, which may name a real bucket, and whatever loads code or changes the runtime. */
const WITHHELD = /^(?:WALRUS_|NODE_|K8S_NODE_NAME$|LD_PRELOAD$|DYLD_INSERT_LIBRARIES$)/i;
/** They only say how to reach a store or an issuer that the test's own settings name. */
const CONNECTIVITY =
  /^NODE_(?:EXTRA_CA_CERTS|USE_SYSTEM_CA|USE_ENV_PROXY|TLS_REJECT_UNAUTHORIZED)$/;
const TRUST_FLAG = /^--use-(?:system|openssl)-ca$/;

/** One flag of NODE_OPTIONS, with its value. */
const FLAG = /-(?:"[^"]*"|[^\s"])+(?:\s+(?!-)(?:"[^"]*"|[^\s"])+)?/g;
/** With Yarn's Plug'n'Play, no package can be imported without these preloads. */
const YARN_FLAG = /[/\\]\.pnp\.(?:c?js|loader\.mjs)"?$/;

/** A preload could set any variable again, as dotenv does, fake the clock or take a port. */
export function testEnvironmentOf(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const variables = Object.entries(env).filter(
    ([name]) => !WITHHELD.test(name) || CONNECTIVITY.test(name),
  );
  const flags = env['NODE_OPTIONS']?.match(FLAG) ?? [];
  return {
    ...Object.fromEntries(variables),
    NODE_OPTIONS: flags.filter((flag) => YARN_FLAG.test(flag) || TRUST_FLAG.test(flag)).join(' '),
    NODE_V8_COVERAGE: '', // `spawn` would add it again if it were absent
  };
}
