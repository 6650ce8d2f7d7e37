/** package.json holds the version. Files that cannot read it there carry a generated copy. */
import fs from 'node:fs';
import path from 'node:path';

const RENDERED =
  /(?<=kubernetes\.io\/version: "?|helm\.sh\/chart: walrus-|\.invalid\/walrus:)\d[^\s"]*/g;

/** Each pattern matches the copies of the version in its file. */
export const VERSION_COPIES: Readonly<Record<string, RegExp>> = {
  'base/version.ts': /(?<=SOFTWARE_VERSION = ')[^']+/g,
  Dockerfile: /(?<=image\.version=")[^"]+/g,
  'helm/walrus/Chart.yaml': /(?<=^(?:version|appVersion): ).+/gm,
  'helm/walrus-operator-without-crds.yaml': RENDERED,
  'helm/golden/monitoring.yaml': RENDERED,
  'helm/golden/one-namespace.yaml': RENDERED,
};

/** The chart's label, `walrus-VERSION`, has at most 63 characters. */
const VERSION_LENGTH_MAX = 56;
const VERSION = /^\d+\.\d+\.\d+(?:-[0-9A-Za-z]+(?:[.-][0-9A-Za-z]+)*)?$/;

/** Reads the version of a checkout. @throws If it is not usable as an image tag and a label. */
export function readVersion(root: string): string {
  const text = fs.readFileSync(path.join(root, 'package.json'), 'utf8');
  const { version } = JSON.parse(text) as { version: string };
  if (VERSION.test(version) && version.length <= VERSION_LENGTH_MAX) return version;
  throw new Error(
    `Version ${version} must be X.Y.Z or X.Y.Z-SUFFIX, at most ${VERSION_LENGTH_MAX} characters`,
  );
}

/** Returns the corrected text of each file whose version differs from package.json. */
export function staleCopies(root: string): Map<string, string> {
  const version = readVersion(root);
  const stale = new Map<string, string>();
  for (const [file, pattern] of Object.entries(VERSION_COPIES)) {
    const text = fs.readFileSync(path.join(root, file), 'utf8');
    if (text.match(pattern) === null) throw new Error(`Cannot find the version in ${file}`);
    const corrected = text.replace(pattern, version);
    if (corrected !== text) stale.set(file, corrected);
  }
  return stale;
}

/** Updates the stale copies. @returns The changed files. */
export function syncVersion(root: string): string[] {
  const stale = staleCopies(root);
  for (const [file, text] of stale) fs.writeFileSync(path.join(root, file), text);
  return [...stale.keys()];
}

/** Throws unless `version` may be released under the git tag `tag`. */
export function checkTag(tag: string, version: string, changelog: string): void {
  if (tag !== `v${version}`)
    throw new Error(`Tag ${tag} does not match package.json, which needs v${version}`);
  if (version.endsWith('-dev')) throw new Error(`${version} is a development version`);
  if (!changelog.split('\n').some((line) => `${line} `.startsWith(`## ${version} `)))
    throw new Error(`CHANGELOG.md has no section "## ${version}"`);
}
