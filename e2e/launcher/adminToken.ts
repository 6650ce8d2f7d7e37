/** Nodes that enforce ACLs or require authentication need a token to authenticate each other. */
import fs from 'node:fs';
import path from 'node:path';

/** Writes a token file into a directory. @returns the flags that give it to a node. */
export function writeAdminToken(directory: string): string[] {
  const file = path.join(directory, 'admin-token');
  fs.mkdirSync(directory, { recursive: true });
  fs.writeFileSync(file, 'a token for tests');
  return ['--admin-token-file', file];
}
