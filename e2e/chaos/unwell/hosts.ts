/**
 * Three hosts: network namespaces on a bridge. The run itself is in new network, mount and PID
 * namespaces, so no packet can leave, and nothing outlives it.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { assert } from '../../../base/assert.ts';
import { ServerProcess } from '../../launcher/serverProcess.ts';
import type { ServerHost } from '../../launcher/serverProcess.ts';

export const PORTS = { client: 9091, peer: 6001, http: 9191 } as const;
/** Reserved for documentation (RFC 5737). */
const SUBNET = '192.0.2';
const UNSHARE = ['--net', '--pid', '--mount-proc', '--kill-child'];
/** Set for the process in the new namespaces. */
const INSIDE = 'CHAOS_HOSTS';

/** Starts this program again in namespaces of its own, and returns only there. */
export function enterNamespaces(): void {
  if (process.env[INSIDE] !== undefined) return;
  const trial = 'ip link add br0 type bridge && nft add table ip faults && cc --version';
  if (spawnSync('unshare', [...UNSHARE, 'sh', '-c', trial]).status !== 0)
    throw new Error('this scenario needs root on Linux, iproute2, nftables and a C compiler');
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [INSIDE]: '1' };
  process.execve?.('/usr/bin/env', ['env', 'unshare', ...UNSHARE, ...self], env);
}

function run([program = '', ...args]: readonly string[], lines: readonly string[] = []): void {
  execFileSync(program, args, { input: lines.map((line) => `${line}\n`).join('') });
}

/** Builds the network. Call it once, after `enterNamespaces`. */
export function createHosts(directory: string): Host[] {
  assert(process.pid === 1, 'The run has namespaces of its own');
  assert(Object.keys(os.networkInterfaces()).length === 0, 'The run has no network yet');
  const library = path.join(directory, 'slowSync.so');
  run(['cc', '-shared', '-fPIC', '-o', library, path.join(import.meta.dirname, 'slowSync.c')]);
  run(['mount', '-t', 'tmpfs', 'tmpfs', '/run']); // where `ip netns` keeps its names
  run(
    ['ip', '-batch', '-'],
    ['link set lo up', 'link add br0 up type bridge', `addr add ${SUBNET}.100/24 dev br0`],
  );
  return [1, 2, 3].map((nodeId) => new Host(nodeId, library));
}

export class Host implements ServerHost {
  readonly nodeId: number;
  readonly ip: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  /** The beginning of a command that runs on this host. */
  readonly #enter: readonly string[];
  readonly #slowSync: { readonly LD_PRELOAD: string; readonly SLOW_SYNC_FLAG: string };
  #server: ServerProcess | null = null;

  constructor(nodeId: number, library: string) {
    const name = `host${nodeId}`;
    this.nodeId = nodeId;
    this.ip = `${SUBNET}.${nodeId}`;
    this.clientAddress = `${this.ip}:${PORTS.client}`;
    this.peerAddress = `${this.ip}:${PORTS.peer}`;
    this.#enter = ['nsenter', `--net=/run/netns/${name}`];
    this.#slowSync = { LD_PRELOAD: library, SLOW_SYNC_FLAG: `/run/${name}.slow` };
    run(
      ['ip', '-batch', '-'],
      [`netns add ${name}`, `link add ${name} up master br0 type veth peer eth0 netns ${name}`],
    );
    run(
      [...this.#enter, 'ip', '-batch', '-'],
      ['link set lo up', `addr add ${this.ip}/24 dev eth0`, 'link set eth0 up'],
    );
    this.#nft([
      'add table ip faults',
      ...['input', 'output'].map(
        (hook) => `add chain ip faults ${hook} { type filter hook ${hook} priority 0; }`,
      ),
    ]);
  }

  get isRunning(): boolean {
    return this.#server?.hasEnded === false;
  }

  start(command: readonly string[], logFile: string): ServerProcess {
    const env = { PATH: process.env['PATH'], ...this.#slowSync };
    this.#server = new ServerProcess([...this.#enter, ...command], logFile, env);
    return this.#server;
  }

  async kill(): Promise<void> {
    await this.#server?.stop('SIGKILL');
  }

  /** Drops the packets that match an expression of nftables. @returns what ends all drops. */
  drop(match: string, hook: 'input' | 'output' = 'input'): () => void {
    this.#nft([`add rule ip faults ${hook} ${match} drop`]);
    return () => this.#nft(['flush table ip faults']);
  }

  /** @returns what lets the server continue. */
  freeze(): () => void {
    this.#server?.freeze();
    return () => this.#server?.thaw();
  }

  /** @returns what ends the delay. */
  delaySyncs(): () => void {
    fs.writeFileSync(this.#slowSync.SLOW_SYNC_FLAG, '');
    return () => fs.rmSync(this.#slowSync.SLOW_SYNC_FLAG);
  }

  #nft(commands: readonly string[]): void {
    run([...this.#enter, 'nft', commands.join('; ')]);
  }
}
