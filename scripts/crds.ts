/**
 * Writes the CustomResourceDefinitions and their reference from their schemas in
 * crds: `npm run crds`. A test holds them together.
 */
import fs from 'node:fs';
import path from 'node:path';
import { stringify } from 'yaml';
import {
  customResourceDefinition,
  mirrorResourceDefinition,
  topicResourceDefinition,
  userResourceDefinition,
} from '../crds/crd.ts';
import { referenceDocument } from '../crds/reference.ts';

const ROOT = path.resolve(import.meta.dirname, '..');
/** For kubectl, and for the chart, which installs them before its templates. */
const FOLDERS = ['crds', path.join('helm', 'walrus', 'crds')];
const DEFINITIONS = [
  ['walrusclusters.walrus.io.yaml', 'schema.ts', customResourceDefinition()],
  ['walrusmirrors.walrus.io.yaml', 'mirrorSchema.ts', mirrorResourceDefinition()],
  ['walrustopics.walrus.io.yaml', 'topicSchema.ts', topicResourceDefinition()],
  ['walrususers.walrus.io.yaml', 'userSchema.ts', userResourceDefinition()],
] as const;

write(path.join('docs', 'reference', 'kubernetes-reference.md'), referenceDocument());
for (const [name, source, definition] of DEFINITIONS) {
  // `helm show crds` in Helm 3 joins the files without a separator.
  const header = `---\n# Made by \`npm run crds\` from operator/api/schemas/${source}.\n`;
  const yaml = stringify(definition, { lineWidth: 120, aliasDuplicateObjects: false });
  for (const folder of FOLDERS) write(path.join(folder, name), header + yaml);
}

function write(file: string, content: string): void {
  fs.writeFileSync(path.join(ROOT, file), content);
  process.stdout.write(`${file}\n`);
}
