/** The package `walrus-embedded`. */
import assert from 'node:assert/strict';
import { installLibrary, type Library } from './libraryPackage.ts';

const PROGRAM = `import { openStore } from 'walrus-embedded';

await using store = await openStore({ directory: 'data' });
const orders = store.topic('orders');
await orders.write('hello');

const cursor = orders.cursor('billing');
for (const { offset, value } of cursor.read()) console.log(offset, String(value));
await cursor.commit();
`;

const README = `# walrus-embedded

A durable log in your process: the storage engine of Walrus, without the server. Its API is that of
\`walrus/embedded\`, which \`docs/embedded.md\` in the Walrus repository describes.

\`\`\`ts
${PROGRAM}\`\`\`
`;

export const EMBEDDED: Library = {
  subpath: 'embedded',
  entry: 'dist/node/io/embedded/index',
  description: 'A durable log for Node.js, with cursors and retention',
  readme: README,
  required: [],
  optional: [],
  installedBytesMax: 10_000_000,
  program: PROGRAM,
};

/**
 * Runs the README's program twice on one store.
 * @returns The installed size in bytes.
 */
export async function verifyEmbedded(tarball: string, folder: string): Promise<number> {
  const { user, sizeBytes } = await installLibrary(EMBEDDED, tarball, folder);
  assert.equal(await user.run('node program.mjs'), '0 hello\n');
  assert.equal(await user.run('node program.mjs'), '1 hello\n');
  return sizeBytes;
}
