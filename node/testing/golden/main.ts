/** `npm run release:golden`: stores what this version writes, for all later ones to read. */
import fs from 'node:fs';
import process from 'node:process';
import { SOFTWARE_VERSION } from '../../../base/version.ts';
import { makeClusterFiles } from './clusterFiles.ts';
import { makeMetadataFiles } from './metadataFiles.ts';
import { makeStoreFiles } from './storeFiles.ts';

const files = Object.entries({
  ...makeMetadataFiles(),
  ...(await makeClusterFiles(SOFTWARE_VERSION)),
  ...(await makeStoreFiles(SOFTWARE_VERSION)),
});
for (const [file, content] of files) {
  // A file that exists may be a release's, and those are frozen.
  const exists = fs.existsSync(file);
  if (!exists) fs.writeFileSync(file, content);
  process.stdout.write(`${exists ? 'kept ' : 'wrote'} ${file}\n`);
}
