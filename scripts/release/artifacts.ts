/** The files of a release, their checksums, and the name of its image. */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';

/** A folder with the artifacts of one version. */
export interface Release {
  readonly folder: string;
  readonly version: string;
}

type Artifact =
  | 'tarball'
  | 'client'
  | 'embedded'
  | 'image'
  | 'chart'
  | 'crds'
  | 'manifest'
  | 'alerts'
  | 'sbom';

/** In the format of `sha256sum`. */
export const CHECKSUMS = 'SHA256SUMS';

/** RFC 2606 reserves `.invalid`, so nobody can publish an image under this name. */
export const PLACEHOLDER_REPOSITORY = 'registry.invalid/walrus';

const REGISTRY = /^(?:localhost|[a-z0-9-]+(?:\.[a-z0-9-]+)+|[a-z0-9.-]+:\d+)\//;
const PATH_COMPONENT = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/;

/** Returns the path of each artifact. */
export function artifactsOf({ folder, version }: Release): Record<Artifact, string> {
  return {
    tarball: path.join(folder, `walrus-${version}.tgz`),
    client: path.join(folder, `walrus-client-${version}.tgz`),
    embedded: path.join(folder, `walrus-embedded-${version}.tgz`),
    image: path.join(folder, `walrus-image-${version}.tar`),
    chart: path.join(folder, `walrus-chart-${version}.tgz`),
    crds: path.join(folder, `walrus-crds-${version}.yaml`),
    manifest: path.join(folder, `walrus-operator-without-crds-${version}.yaml`),
    // No version: Prometheus configurations name this file.
    alerts: path.join(folder, 'walrus-alerts.yaml'),
    sbom: path.join(folder, `walrus-${version}.cdx.json`),
  };
}

/**
 * Returns the fully qualified name, by which containerd looks up an imported image.
 * @throws If `repository` is invalid, or includes a tag or digest.
 */
export function imageName(repository: string, version: string): string {
  const registry = REGISTRY.exec(repository)?.[0] ?? 'docker.io/';
  const components = repository.replace(REGISTRY, '').split('/');
  if (!components.every((component) => PATH_COMPONENT.test(component)))
    throw new Error(
      `Invalid repository "${repository}": use a lowercase name without a tag, such as registry.example.com/walrus`,
    );
  if (registry === 'docker.io/' && components.length === 1) components.unshift('library');
  return `${registry}${components.join('/')}:${version}`;
}

/** Returns the hash in hex. */
export function sha256(content: Uint8Array): string {
  return createHash('sha256').update(content).digest('hex');
}

function checksumLine(file: string): string {
  return `${sha256(fs.readFileSync(file))}  ${path.basename(file)}`;
}

/** Writes SHA256SUMS. */
export function writeChecksums(release: Release): void {
  const lines = Object.values(artifactsOf(release)).map(checksumLine);
  fs.writeFileSync(path.join(release.folder, CHECKSUMS), `${lines.join('\n')}\n`);
}

/** Throws unless every artifact exists and matches SHA256SUMS. */
export function verifyChecksums(release: Release): void {
  const lines = fs.readFileSync(path.join(release.folder, CHECKSUMS), 'utf8').split('\n');
  for (const file of Object.values(artifactsOf(release)))
    if (!lines.includes(checksumLine(file)))
      throw new Error(`${path.basename(file)} does not match ${CHECKSUMS}`);
}
