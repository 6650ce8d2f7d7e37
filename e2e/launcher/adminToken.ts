/** Nodes that enforce ACLs or require authentication need a token to authenticate each other. */
import fs from 'node:fs';
import path from 'node:path';

export const TEST_ADMIN_TOKEN = '5be1c07a93d24f68b0a7e3c19d4f2a86';

/** Writes a token file into a directory. @returns the flags that give it to a node. */
export function writeAdminToken(directory: string): string[] {
  const file = path.join(directory, 'admin-token');
  fs.mkdirSync(directory, { recursive: true });
  fs.writeFileSync(file, TEST_ADMIN_TOKEN);
  return ['--admin-token-file', file];
}
