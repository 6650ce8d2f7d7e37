/** Starts the clusters that the headline benchmark compares. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import { Cluster } from '../../e2e/launcher/cluster.ts';
import { RELEASES } from '../../e2e/upgrade/released.ts';
import { startBrokers } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { sideName } from './options.ts';
import type { HeadlineOptions, Setup } from './options.ts';
import { profilerFlags } from './profile.ts';

export const ROOT = path.resolve(import.meta.dirname, '../..');

/** A running cluster. */
export interface Side {
  readonly name: string;
  readonly directory: string;
  readonly addresses: readonly string[];
  /** What clients trust; null without TLS. */
  readonly caFile: string | null;
  readonly pids: readonly number[];
  /** Begins the paths of its CPU profiles. */
  readonly profilePrefix: string | null;
  /** Kills the first node. Without it, `failover` is left out. */
  readonly killNode: (() => Promise<void>) | null;
  end(): Promise<void>;
}

/** A release is known by its commit: some have another version in their package.json. */
export function versionOf(root: string): string {
  const head = spawnSync('git', ['-C', root, 'rev-parse', 'HEAD'], { encoding: 'utf8' });
  const release = Object.entries(RELEASES).find(([, commit]) => head.stdout === `${commit}\n`);
  if (release) return release[0];
  const text = fs.readFileSync(path.join(root, 'package.json'), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}

/** @param other - Another checkout than this one. */
export function productOf(other: string | null): string {
  return other === null ? 'Walrus' : `Walrus ${versionOf(other)}`;
}

/** What runs a node of that checkout, as arguments of Node.js. */
export function nodeCommandOf(other: string | null): string[] {
  return [path.join(other ?? ROOT, 'cli/walrus.mjs'), 'node'];
}

export async function startWalrus(
  directory: string,
  other: string | null,
  setup: Setup,
  { profileDir, nodeArgs }: Pick<HeadlineOptions, 'profileDir' | 'nodeArgs'>,
): Promise<Side> {
  const root = other ?? ROOT;
  const flags = profileDir === null ? [] : profilerFlags(profileDir);
  const { certFile, keyFile, caFile } = certificatesIn(directory);
  const tlsArgs = [
    '--client-tls',
    'required',
    '--peer-tls',
    'required',
    '--tls-cert-file',
    certFile,
    '--tls-key-file',
    keyFile,
    '--tls-ca-file',
    caFile,
  ];
  const args = [...(setup.hasTls ? tlsArgs : []), ...(other === null ? nodeArgs : [])];
  const cluster = await Cluster.start({
    directory,
    nodesCount: setup.nodeCount,
    command: [...flags, ...nodeCommandOf(other)],
    settings: args,
  });
  const profileName = sideName(path.basename(root), setup).replaceAll(/\W+/g, '-');
  return {
    name: sideName(productOf(other), setup),
    directory,
    addresses: cluster.addresses,
    caFile: setup.hasTls ? caFile : null,
    pids: cluster.pids,
    profilePrefix: profileDir === null ? null : path.join(profileDir, profileName),
    // The node that created the cluster usually leads the metadata too, which is the worse case.
    killNode: () => assertDefined(cluster.nodes[0], 'The cluster has a node').kill(),
    end: () => cluster.remove(),
  };
}

/** With TLS, the listeners keep their names and change their protocol. */
export async function startKafka(directory: string, setup: Setup): Promise<Side> {
  const { certFile, keyFile, caFile } = certificatesIn(directory);
  fs.appendFileSync(keyFile, fs.readFileSync(certFile));
  const tls = [
    'listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL',
    'inter.broker.listener.name=PLAINTEXT',
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${keyFile}`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${caFile}`,
  ];
  const { cluster, remove } = await startBrokers(
    directory,
    setup.nodeCount,
    setup.hasTls ? tls : [],
  );
  return {
    name: sideName(KAFKA_NAME, setup),
    directory,
    addresses: cluster.addresses,
    caFile: setup.hasTls ? caFile : null,
    pids: cluster.pids,
    profilePrefix: null,
    killNode: null,
    end: remove,
  };
}

function certificatesIn(directory: string): ReturnType<typeof writeCertificate> {
  const authority = makeCertificate({ name: 'authority' });
  const node = makeCertificate({ name: 'node', issuer: authority, hosts: ['127.0.0.1'] });
  return writeCertificate(path.join(directory, 'certificates'), node, authority);
}
