/** The compiler's files in dist/, where people also keep images and charts that they have built. */
import fs from 'node:fs';
import path from 'node:path';

const COMPILED = /\.(?:c?js|js\.map|d\.ts)$/;
/** The output of `npm run site`, whose scripts are not the compiler's. */
const SITE = 'site';

/** Removes what the compiler has written below `folder`, and leaves all other files. */
export function removeCompiled(folder: string): void {
  if (!fs.existsSync(folder)) return;
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    if (entry.name === SITE) continue;
    const found = path.join(folder, entry.name);
    if (entry.isDirectory()) {
      removeCompiled(found);
      if (fs.readdirSync(found).length === 0) fs.rmdirSync(found);
    } else if (COMPILED.test(entry.name)) fs.rmSync(found);
  }
}
