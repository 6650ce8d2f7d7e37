/**
 * The CycloneDX SBOM of the image. It starts from npm's SBOM of the whole lock file, because
 * `npm sbom --omit dev` also drops production packages that a development tool shares.
 */
import assert from 'node:assert/strict';
import { sha256 } from './artifacts.ts';
import { packagesIn } from './image.ts';
import type { NamedImage } from './image.ts';

interface Component {
  readonly 'bom-ref': string;
  readonly type: string;
  readonly name: string;
  readonly version?: string;
  readonly purl?: string;
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
}

/** The CycloneDX fields that are read or changed here. The others pass through. */
export interface Sbom {
  readonly metadata: { readonly component: Component };
  readonly components: readonly Component[];
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[];
}

const NODE = 'usr/bin/node';
const SHARED_LIBRARY = /^(?:usr\/)?lib.*\.so(?:\.\d+)*$/;

/** Narrows npm's SBOM to the packages in the image, and adds Node.js and the shared libraries. */
export function imageSbom(locked: Sbom, image: NamedImage, nodeVersion: string): Sbom {
  const installed = packagesIn(image);
  const root = locked.metadata.component;
  const packages = locked.components
    .filter((each) => installed.has(each['bom-ref']))
    .map((each) => ({ ...each, scope: 'required' }));
  const hashes = [{ alg: 'SHA-256', content: image.digest.replace('sha256:', '') }];
  // npm's purl would identify an unrelated package on the registry.
  const purl = `pkg:oci/walrus@${encodeURIComponent(image.digest)}`;
  const component = { ...root, type: 'container', name: image.name, purl, hashes };
  return {
    ...locked,
    metadata: { ...locked.metadata, component },
    components: [...packages, ...runtimeOf(image, nodeVersion)],
    dependencies: locked.dependencies
      .filter(({ ref }) => ref === root['bom-ref'] || installed.has(ref))
      .map(({ ref, dependsOn }) => ({
        ref,
        dependsOn: dependsOn.filter((each) => installed.has(each)),
      })),
  };
}

function runtimeOf({ files }: NamedImage, version: string): Component[] {
  const node = { type: 'application', name: 'node', version, purl: `pkg:generic/node@${version}` };
  return [...files.values()]
    .filter(({ path }) => path === NODE || SHARED_LIBRARY.test(path))
    .map(({ path, content }) => ({
      'bom-ref': `/${path}`,
      ...(path === NODE ? node : { type: 'file', name: `/${path}` }),
      hashes: [{ alg: 'SHA-256', content: sha256(content) }],
    }));
}

/** Throws unless the SBOM identifies this image and lists exactly its npm packages. */
export function verifySbom(sbom: Sbom, image: NamedImage, version: string): void {
  const { component } = sbom.metadata;
  assert.deepEqual(
    [component.name, component.version, `sha256:${component.hashes?.[0]?.content ?? ''}`],
    [image.name, version, image.digest],
  );
  const listed = sbom.components.filter(({ type }) => type === 'library');
  assert.deepEqual(listed.map((each) => each['bom-ref']).sort(), [...packagesIn(image)].sort());
}
