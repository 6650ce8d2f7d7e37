/** A pod in another namespace, without a cluster's Secrets, that tries each of its ports. */
import { CLIENT_PORT, HTTP_PORT, PEER_PORT } from '../../operator/desired/names.ts';
import type { TestedCluster } from './testedCluster.ts';

const NAME = 'stranger';
/** A node joins an open cluster within about two seconds. */
const JOIN_MS = 12_000;
const COMMAND_MS_MAX = 30_000;

/** Runs `walrus`, and prints its exit code and output. The image has no shell. */
const RUN = `
const [timeout, ...args] = process.argv.slice(1);
const { status, stdout, stderr } = child_process.spawnSync('walrus', args, { timeout: Number(timeout), killSignal: 'SIGKILL' });
console.log('exit', status, String(stdout), String(stderr));`;

/** Prints the status and body of one request. Any certificate will do. */
const FETCH = `
const [method, url] = process.argv.slice(1);
process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
fetch(url, { method }).then(async (response) => console.log(response.status, await response.text()));`;

export class Stranger {
  readonly #target: TestedCluster;
  readonly #namespace: string;

  private constructor(target: TestedCluster) {
    this.#target = target;
    this.#namespace = `${target.namespace}-${NAME}`;
  }

  static async start(target: TestedCluster): Promise<Stranger> {
    const stranger = new Stranger(target);
    const namespace = stranger.#namespace;
    const container = {
      name: NAME,
      image: target.image,
      command: ['node', '--eval', 'setInterval(() => undefined, 60_000)'],
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
    };
    const spec = {
      containers: [container],
      volumes: [{ name: 'data', emptyDir: {} }],
      terminationGracePeriodSeconds: 0,
    };
    await target.kube.apply([
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } },
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: NAME, namespace }, spec },
    ]);
    await stranger.#kubectl(['wait', `pod/${NAME}`, '--for=condition=Ready', '--timeout=90s']);
    return stranger;
  }

  /** Runs a command against the client port. @returns `exit CODE OUTPUT`. */
  walrus(...args: readonly string[]): Promise<string> {
    const { name, namespace } = this.#target;
    const address = ['--addr', `${name}.${namespace}.svc:${CLIENT_PORT}`];
    return this.#evaluate(RUN, [String(COMMAND_MS_MAX), ...args, ...address]);
  }

  /** Gives it the cluster's CA certificate, which is no secret. @returns its file. */
  async trust(ca: string): Promise<string> {
    const file = '/data/ca.crt';
    await this.#evaluate('fs.writeFileSync(process.argv[1], atob(process.argv[2]))', [
      file,
      btoa(ca),
    ]);
    return file;
  }

  /** Sends a request to the first node's http port. @returns `STATUS BODY`. */
  request(method: string, path: string, scheme = 'http'): Promise<string> {
    return this.#evaluate(FETCH, [method, `${scheme}://${this.#firstNode}:${HTTP_PORT}${path}`]);
  }

  /** Runs a node that tries to join. @returns its log. */
  async join(): Promise<string> {
    const ip = await this.#kubectl(['get', `pod/${NAME}`, '-o=jsonpath={.status.podIP}']);
    const flags = {
      'node-id': 9,
      join: `${this.#firstNode}:${PEER_PORT}`,
      'data-dir': '/data/node',
      'peer-host': ip,
      'access-control': 'off',
    };
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    return await this.#evaluate(RUN, [String(JOIN_MS), 'node', ...args]);
  }

  async remove(): Promise<void> {
    await this.#target.kube.kubectl(['delete', 'namespace', this.#namespace]);
  }

  get #firstNode(): string {
    const { name, namespace } = this.#target;
    return `${name}-1.${name}-nodes.${namespace}.svc`;
  }

  #evaluate(program: string, args: readonly string[]): Promise<string> {
    return this.#kubectl(['exec', NAME, '--', 'node', '--eval', program, '--', ...args]);
  }

  #kubectl(args: readonly string[]): Promise<string> {
    return this.#target.kube.kubectl(['-n', this.#namespace, ...args]);
  }
}
