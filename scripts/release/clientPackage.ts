/** The package `walrus-client`. */
import assert from 'node:assert/strict';
import { installLibrary, type Library } from './libraryPackage.ts';

const README = `# walrus-client

The TypeScript client of Walrus, without the server. \`docs/client.md\` in the Walrus repository
describes it.

\`\`\`js
import { connect } from 'walrus-client';

const client = await connect({ addresses: ['127.0.0.1:9091'] });
const producer = await client.producer({ topic: 'orders' });
await producer.deliver({ value: 'hello' });
await client.close();
\`\`\`
`;

const PROGRAM = `
import { connect, json, type WalrusError } from 'walrus-client';

const [addresses = '', topic = ''] = process.argv.slice(2);
await using client = await connect({ addresses: addresses.split(',') });
await client.admin.createTopic({ name: topic });
const words = json<string[]>();
for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
  try {
    await using producer = await client.producer({ topic, compression, valueSerializer: words });
    await producer.sendValue(Array(100).fill(compression));
  } catch (error) {
    console.log((error as WalrusError).code);
  }
}
const consumer = await client.consumer({ topic, until: 'latest', valueDeserializer: words });
for await (const { value } of consumer) console.log(value?.[99]);
`;

export const CLIENT: Library = {
  subpath: 'client',
  entry: 'dist/client/index',
  description: 'The TypeScript client of the Walrus streaming platform',
  readme: README,
  required: ['@exodus/bytes', 'croner'],
  // Without them snappy and lz4 can only be read.
  optional: ['lz4-napi', 'snappy'],
  installedBytesMax: 12_000_000,
  program: PROGRAM,
};

/**
 * Installs the package into a new project, and produces and consumes with a strictly typed program,
 * with and without the optional dependencies.
 * @returns The installed size in bytes.
 */
export async function verifyClient(
  tarball: string,
  folder: string,
  addresses: string,
): Promise<number> {
  const { user, sizeBytes, removeOptional } = await installLibrary(CLIENT, tarball, folder);
  assert.equal(await user.run(`node program.mjs ${addresses} full`), 'gzip\nsnappy\nlz4\nzstd\n');
  removeOptional();
  const bare = await user.run(`node program.mjs ${addresses} bare`);
  assert.equal(bare, 'INVALID_CONFIG\nINVALID_CONFIG\ngzip\nzstd\n');
  return sizeBytes;
}
