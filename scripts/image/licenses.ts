/** Finds the licenses of the image's Node.js and shared libraries in their base. */
import fs from 'node:fs';
import path from 'node:path';
import { fileIn } from './base.ts';
import type { Base, Library } from './base.ts';

/** In the image. */
export const LICENSES = 'usr/share/licenses';
/** Attributes the npm packages that have no license file of their own. */
export const DECLARED_LICENSES = `${LICENSES}/npm-packages.txt`;

/** The packages that have a project's license in Debian, Fedora and Arch Linux. */
const PROJECTS = [
  {
    name: 'glibc',
    files: /^(ld-linux|lib(c|m|dl|pthread|rt|util|resolv)\.so)/,
    packages: ['libc6', 'glibc'],
  },
  {
    name: 'gcc',
    files: /^lib(gcc_s|stdc\+\+|atomic)\.so/,
    packages: ['libgcc-s1', 'libgcc', 'gcc-libs'],
  },
];

/** Returns the folder under LICENSES for a library. An unknown one has its own name. */
export function projectOf(library: string): string {
  const file = path.basename(library);
  return PROJECTS.find(({ files }) => files.test(file))?.name ?? file;
}

/** Maps paths in the image to files. A release fails if the base lacks one (release/verify.ts). */
export function licenseFiles(base: Base, libraries: readonly Library[]): Map<string, string> {
  const found = new Map<string, string>();
  const add = (name: string, source: string | null): void => {
    if (source !== null) found.set(`${LICENSES}/${name}`, source);
  };
  add('os-release', fileIn(base.dir, '/etc/os-release'));
  add('node/LICENSE', nodeLicense(base));
  for (const { name, packages } of PROJECTS) {
    if (!libraries.some((each) => projectOf(each.name) === name)) continue;
    for (const place of packages.flatMap((each) => placesOf(base, each))) {
      add(`${name}/${path.basename(place)}`, fileIn(base.dir, place));
    }
  }
  return found;
}

/** Of an official build, or Debian's package. */
function nodeLicense({ dir, node }: Base): string | null {
  const beside = path.join(node, '..', '..', 'LICENSE');
  return fs.existsSync(beside) ? beside : fileIn(dir, '/usr/share/doc/nodejs/copyright');
}

function placesOf({ dir }: Base, name: string): string[] {
  const folder = fileIn(dir, `/${LICENSES}/${name}`);
  if (folder !== null)
    return fs
      .readdirSync(folder)
      .sort()
      .map((each) => `/${LICENSES}/${name}/${each}`);
  const copyright = `/usr/share/doc/${name}/copyright`;
  const file = fileIn(dir, copyright);
  if (file === null) return [];
  // Debian's file only refers to the texts of the GNU licenses.
  const texts = fs.readFileSync(file, 'utf8').match(/\/usr\/share\/common-licenses\/[\w.-]*\w/g);
  return [copyright, ...(texts ?? [])];
}
