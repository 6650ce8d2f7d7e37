/** The programs of the manuals, as strict TypeScript that imports the installed package. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import type { User } from '../../scripts/tools/installedCli.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');
const MANUALS = { client: ['client.md', 'reference/client-api.md'], embedded: ['embedded.md'] };
const ADDRESS = '127.0.0.1:9091';

interface Example {
  readonly manual: string;
  readonly name: string;
  readonly source: string;
  readonly output: string;
}

/** Each block of TypeScript with the block of output behind it. */
const EXAMPLES: readonly Example[] = Object.entries(MANUALS).flatMap(([manual, pages]) => {
  const text = pages.map((page) => fs.readFileSync(path.join(ROOT, 'docs', page), 'utf8')).join('');
  const pairs = text.matchAll(/```ts\n([^]*?)```\n+It prints:\n+```\n([^]*?)```/g);
  return [...pairs].map(([, source = '', output = ''], index) => {
    return { manual, name: `${manual}-${index + 1}`, source, output };
  });
});

/**
 * What a strict project may have switched on; the declarations of packages are checked as well,
 * without a browser's.
 */
const STRICT =
  '--strict --exactOptionalPropertyTypes --skipLibCheck false --target es2022 --lib es2022';
const RESOLUTIONS = ['--module nodenext', '--module esnext --moduleResolution bundler'];

/**
 * Compiles a manual's examples, for each way in which compilers look for packages, and runs what
 * comes of it.
 */
export async function runTypeScript(user: User, address: string, manual: string): Promise<void> {
  const examples = EXAMPLES.filter((example) => example.manual === manual);
  assert(examples.length > 0, 'the manual has examples');
  for (const example of examples) write(user, `${example.name}.mts`, example, address);
  const tsc = path.join(ROOT, 'node_modules', '@typescript', 'native', 'bin', 'tsc');
  for (const resolution of RESOLUTIONS) await user.run(`node ${tsc} ${STRICT} ${resolution} *.mts`);
  for (const example of examples) await run(user, example);
}

/** Runs the first example of each manual, which has no types, with only the full package. */
export async function runJavaScript(user: User, address: string): Promise<void> {
  for (const example of EXAMPLES.filter(({ name }) => name.endsWith('-1'))) {
    const source = example.source.replace('walrus-client', 'walrus/client');
    write(user, `${example.name}.mjs`, { ...example, source }, address);
    await run(user, example);
  }
}

function write(user: User, name: string, { source }: Example, address: string): void {
  fs.writeFileSync(path.join(user.folder, name), source.replaceAll(ADDRESS, address));
}

async function run(user: User, { name, output }: Example): Promise<void> {
  assert.equal(await user.run(`node ${name}.mjs`), output, `${name} prints something else`);
}
