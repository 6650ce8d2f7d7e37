/** Sorts test files by their paths from the root. */

const REAL_TIME = /^(e2e|cli\/dev)\/|\/io\/|^operator\/testing\/(inspect|process)\./;

/** Tells whether a file runs real clusters, sockets or disks, and so depends on timing. */
export function usesRealTime(file: string): boolean {
  return REAL_TIME.test(file.replaceAll('\\', '/'));
}

/** Tells whether a plain `npm test` leaves a file out. */
export function isSlow(file: string): boolean {
  return file.endsWith('.slow.test.ts');
}
