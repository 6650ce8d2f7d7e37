/** A real S3 server for tests and benchmarks: SeaweedFS from conda-forge, with fixed keys. */
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { S3 } from '@aws-sdk/client-s3';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import { freePorts } from '../../base/testing/ports.ts';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { waitFor } from '../../scripts/tools/wait.ts';

const VERSION = '4.18';
const HOST = '127.0.0.1';
const START_MS_MAX = 120_000;
const INSTALL_MS_MAX = 600_000;

const ADMIN_KEYS = { accessKeyId: 'admin', secretAccessKey: 'admin' };
export const BUCKET = 'walrus';
export const KEYS = { accessKeyId: 'walrus-test', secretAccessKey: 'walrus-test-secret' };

/** Returns the path of `weed`. The first call installs it. */
export function installSeaweed(): string {
  const prefix = path.join(cacheRoot(process.env), `seaweedfs-${VERSION}`);
  const weed = path.join(prefix, 'bin', 'weed');
  const args = [
    'create',
    '-qy',
    '-p',
    prefix,
    '--override-channels',
    '-c',
    'conda-forge',
    `seaweedfs=${VERSION}`,
  ];
  for (const tool of ['micromamba', 'conda']) {
    if (!fs.existsSync(weed)) spawnSync(tool, args, { stdio: 'inherit', timeout: INSTALL_MS_MAX });
  }
  if (fs.existsSync(weed)) return weed;
  throw new Error('Cannot install SeaweedFS: this needs micromamba or conda, and conda-forge');
}

/** Writes keys as `objectStoreKeysDir` wants them. */
export function writeKeys(directory: string, secret = KEYS.secretAccessKey): string {
  fs.mkdirSync(directory, { recursive: true });
  fs.writeFileSync(path.join(directory, 'AWS_ACCESS_KEY_ID'), `${KEYS.accessKeyId}\n`);
  fs.writeFileSync(path.join(directory, 'AWS_SECRET_ACCESS_KEY'), `${secret}\n`);
  return directory;
}

/** The plain SDK. */
export function sdkFor(endpoint: string, credentials = KEYS): S3 {
  const checksums = {
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  } as const;
  return new S3({ endpoint, region: 'us-east-1', credentials, forcePathStyle: true, ...checksums });
}

export interface Seaweed {
  readonly process: ChildProcess;
  readonly endpoint: string;
  readonly tlsEndpoint: string;
  readonly caFile: string;
  readonly keysDir: string;
  readonly sdk: S3;
  stop(): Promise<void>;
}

/**
 * Starts a server with an empty BUCKET.
 * @param host - An address of this machine for the S3 ports. The others stay on loopback.
 */
export async function startSeaweed(directory: string, host = HOST): Promise<Seaweed> {
  process.env['AWS_EC2_METADATA_DISABLED'] = 'true'; // also for the nodes that this process starts
  const authority = makeCertificate({ name: 'store CA' });
  const { certFile, keyFile, caFile } = writeCertificate(
    directory,
    makeCertificate({ name: 'store', issuer: authority, hosts: [host] }),
    authority,
  );
  const credentials = [{ accessKey: KEYS.accessKeyId, secretKey: KEYS.secretAccessKey }];
  // The nodes are no admins, whose PUT would create a missing bucket.
  const identities = [
    {
      name: 'admin',
      credentials: [{ accessKey: 'admin', secretKey: 'admin' }],
      actions: ['Admin'],
    },
    { name: 'node', credentials, actions: ['Read', 'Write', 'List'] },
  ];
  fs.writeFileSync(path.join(directory, 's3.json'), JSON.stringify({ identities }));
  const names = [
    's3.port.https',
    ...['s3', 'master', 'volume', 'filer'].flatMap((each) => [`${each}.port`, `${each}.port.grpc`]),
  ];
  const ports = await freePorts(names.length);
  const log = fs.openSync(path.join(directory, 'weed.log'), 'a');
  const args = [
    '-logtostderr',
    'server',
    '-dir=.',
    `-ip=${HOST}`,
    `-ip.bind=${HOST}`,
    '-master.telemetry=false',
    '-master.electionTimeout=1s',
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=100',
    '-s3',
    `-s3.ip.bind=${host}`,
    '-s3.config=s3.json',
    '-s3.port.iceberg=0',
    `-s3.cert.file=${certFile}`,
    `-s3.key.file=${keyFile}`,
    ...names.map((name, at) => `-${name}=${ports[at] ?? 0}`),
  ];
  const child = spawn(installSeaweed(), args, { cwd: directory, stdio: ['ignore', log, log] });
  fs.closeSync(log);
  const ended = once(child, 'exit');
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  const endpoint = `http://${host}:${ports[1] ?? 0}`;
  const sdk = sdkFor(endpoint);
  const stop = async (): Promise<void> => {
    process.off('exit', kill);
    sdk.destroy();
    kill();
    await ended;
  };
  await createBucket(endpoint).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const keysDir = writeKeys(path.join(directory, 'keys'));
  return {
    process: child,
    endpoint,
    tlsEndpoint: `https://${host}:${ports[0] ?? 0}`,
    caFile,
    keysDir,
    sdk,
    stop,
  };
}

/** Waits until the server takes objects into a new bucket. */
export async function createBucket(endpoint: string, Bucket = BUCKET): Promise<void> {
  const admin = sdkFor(endpoint, ADMIN_KEYS);
  await waitFor('SeaweedFS serves', START_MS_MAX, async () => {
    await admin.createBucket({ Bucket }).catch(() => undefined); // the PUT tells whether it exists
    return await admin.putObject({ Bucket, Key: 'ready', Body: 'yes' }).then(
      () => true,
      () => false,
    );
  }).finally(() => admin.destroy());
}
