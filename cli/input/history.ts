/** The history of `walrus repl`. It holds records, so only its owner may read it. */
import fs from 'node:fs/promises';

const OWNER_ONLY = 0o600;

export async function saveHistory(file: string, lines: readonly string[]): Promise<void> {
  await using handle = await fs.open(file, 'w', OWNER_ONLY);
  await handle.chmod(OWNER_ONLY); // the file may exist with a wider mode
  await handle.writeFile(`${lines.join('\n')}\n`);
}
