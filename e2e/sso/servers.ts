/** A real Keycloak and a real nginx, on loopback. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { cacheRoot, isBuilt, makeWhole } from '../../scripts/tools/cache.ts';
import { run } from '../../scripts/tools/commands.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { install, thisMachine } from '../kube/requirements.ts';

export const START_MS_MAX = 900_000;
const VERSION = '26.7.3';
const KEYCLOAK = path.join(cacheRoot(process.env), `keycloak-${VERSION}`);
const NGINX = process.env['NGINX'] ?? '/usr/sbin/nginx';
const DEBIAN_PACKAGES = {
  nginx: NGINX,
  chromium: process.env['CHROMIUM'] ?? '/usr/bin/chromium',
  maven: 'mvn',
  'default-jre-headless': 'java',
};
/** A short run is faster without the optimizing compiler. */
const JAVA_OPTS_APPEND = '-XX:TieredStopAtLevel=1';

type Stop = () => Promise<void>;

/** Installs the programs that are missing, and Keycloak into the cache. */
export async function installServers(): Promise<void> {
  const machine = thisMachine(process.env);
  const missing = (): string[] =>
    Object.entries(DEBIAN_PACKAGES).flatMap(([name, program]) =>
      machine.has(program) ? [] : name,
    );
  if (machine.isRoot && missing().length > 0)
    await install(missing(), (line) => void process.stderr.write(`${line}\n`));
  if (missing().length > 0) throw new Error(`Run: apt-get install ${missing().join(' ')}`);
  if (await isBuilt(KEYCLOAK)) return;
  await makeWhole(KEYCLOAK, async (cwd) => {
    const options = { cwd, timeoutMs: START_MS_MAX, env: { ...process.env, JAVA_OPTS_APPEND } };
    const artifact = `-Dartifact=org.keycloak:keycloak-quarkus-dist:${VERSION}:tar.gz`;
    await run(
      'mvn',
      ['-B', '-q', 'dependency:copy', artifact, `-DoutputDirectory=${cwd}`],
      options,
    );
    const archive = path.join(cwd, `keycloak-quarkus-dist-${VERSION}.tar.gz`);
    await run('tar', ['-xzf', archive, '--strip-components=1'], options);
    fs.rmSync(archive);
    await run(path.join(cwd, 'bin/kc.sh'), ['build', '--db=dev-file'], options);
  });
}

/** Serves HTTPS with `tls.crt` and `tls.key` of the directory. Its administrator is admin:admin. */
export function startKeycloak(directory: string, port: number): Promise<Stop> {
  const home = path.join(directory, 'keycloak');
  fs.cpSync(KEYCLOAK, home, { recursive: true });
  const args = [
    'start',
    '--optimized',
    '--cache=local',
    '--http-host=127.0.0.1',
    `--https-port=${port}`,
    `--hostname=https://127.0.0.1:${port}`,
    `--https-certificate-file=${directory}/tls.crt`,
    `--https-certificate-key-file=${directory}/tls.key`,
    '--bootstrap-admin-username=admin',
    '--bootstrap-admin-password=admin',
  ];
  return start(path.join(home, 'bin/kc.sh'), args, (output) => output.includes('Listening on'));
}

/** Logs the node of each request in `upstreams.log`. Nodes see it as 127.0.0.2. */
export function startNginx(directory: string, servers: string): Promise<Stop> {
  // The manual's example addresses may be those of real hosts.
  const foreign = /\bserver (?!127\.|\{)([^\s;]+)/.exec(servers)?.[1];
  if (foreign !== undefined) throw new Error(`The upstream ${foreign} is not on this machine`);
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  );
  const config = `daemon off; master_process off; pid nginx.pid; events {}
    http {
      log_format upstreams $upstream_addr; access_log upstreams.log upstreams;
      proxy_bind 127.0.0.2; ${temporary.join(' ')}
      ${servers}
    }`;
  fs.writeFileSync(path.join(directory, 'nginx.conf'), config);
  return start(NGINX, ['-p', directory, '-c', 'nginx.conf', '-e', 'stderr'], () =>
    fs.existsSync(path.join(directory, 'nginx.pid')),
  );
}

async function start(
  program: string,
  args: readonly string[],
  isReady: (output: string) => boolean,
): Promise<Stop> {
  const child = spawn(program, args, { env: { ...process.env, JAVA_OPTS_APPEND } });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const stop = async (): Promise<void> => {
    child.kill();
    await closed;
  };
  try {
    await waitFor(program, START_MS_MAX, () => {
      if (child.exitCode !== null) throw new Error(`exit code ${child.exitCode}`);
      return isReady(output);
    });
  } catch (cause) {
    await stop();
    throw new Error(`${program} does not start:\n${output}`, { cause });
  }
  return stop;
}
