/**
 * Runs first in each thread of the bundled command, and makes stack traces name the source's files
 * and lines. It reads a source map only when a stack is read, which a healthy node does not do.
 * Node.js's own `--enable-source-maps` would read those of all loaded files and packages at once.
 */
import fs from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';

const FOLDER = import.meta.dirname;
const POSITION = new RegExp(
  String.raw`${RegExp.escape(pathToFileURL(FOLDER).href)}/([\w-]+\.js):(\d+):(\d+)`,
  'g',
);

const maps = new Map<string, SourceMap>();

function readMap(file: string): SourceMap {
  const text = fs.readFileSync(path.join(FOLDER, `${file}.map`), 'utf8');
  return new SourceMap(JSON.parse(text) as SourceMapPayload);
}

function toSource(position: string, file: string, line: string, column: string): string {
  try {
    const origin = maps.getOrInsertComputed(file, readMap).findOrigin(Number(line), Number(column));
    if (!('fileName' in origin)) return position;
    return `${path.join(FOLDER, origin.fileName)}:${origin.lineNumber}:${origin.columnNumber}`;
  } catch {
    // The process may be out of file descriptors, and must still report its error.
    return position;
  }
}

const format = Error.prepareStackTrace.bind(Error);
Error.prepareStackTrace = (error, frames): string =>
  String(format(error, frames)).replaceAll(POSITION, toSource);
