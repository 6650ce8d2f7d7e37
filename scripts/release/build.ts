/** Builds the artifacts of a release from this checkout. */
import fs from 'node:fs';
import path from 'node:path';
import { run } from '../tools/commands.ts';
import { pack } from '../tools/installs.ts';
import { buildImage } from '../image/build.ts';
import { NODE_VERSION, pinnedBase } from '../image/pinnedNode.ts';
import { artifactsOf, imageName, writeChecksums } from './artifacts.ts';
import type { Release } from './artifacts.ts';
import { packChart, renderDefinitions, renderManifest } from './chart.ts';
import { CLIENT } from './clientPackage.ts';
import { EMBEDDED } from './embeddedPackage.ts';
import { packLibrary } from './libraryPackage.ts';
import { readImage } from './image.ts';
import { imageSbom } from './sbom.ts';
import type { Sbom } from './sbom.ts';

/** What building and verifying need. */
export interface Tools {
  /** The checkout. */
  readonly root: string;
  readonly helm: string;
  /** A scratch folder, which the caller deletes. */
  readonly work: string;
  readonly log: (step: string) => void;
}

/** Writes all artifacts into the release's folder, which must not exist yet. */
export async function build(release: Release, repository: string, tools: Tools): Promise<void> {
  const { root, helm, work, log } = tools;
  const { folder, version } = release;
  const name = imageName(repository, version);
  const files = artifactsOf(release);
  fs.mkdirSync(folder);

  log('building the npm tarballs');
  await pack(folder);
  for (const library of [CLIENT, EMBEDDED]) await packLibrary(library, folder);

  log(`building the image ${name}`);
  await buildImage({ root, base: await pinnedBase(), version, name, out: files.image });

  log('building the chart, the install manifest and the alert rules');
  fs.copyFileSync(await packChart(helm, repository, work), files.chart);
  fs.writeFileSync(files.crds, await renderDefinitions(helm, files.chart));
  fs.writeFileSync(files.manifest, await renderManifest(helm, files.chart));
  fs.copyFileSync(path.join(root, 'helm', 'walrus-alerts.yaml'), files.alerts);

  log('building the SBOM and the checksums');
  const args = ['sbom', '--sbom-format=cyclonedx', '--package-lock-only', '--include=dev'];
  const locked = JSON.parse(await run('npm', args, { cwd: root })) as Sbom;
  const sbom = imageSbom(locked, await readImage(files.image), NODE_VERSION);
  fs.writeFileSync(files.sbom, `${JSON.stringify(sbom, null, 2)}\n`);
  writeChecksums(release);
}
