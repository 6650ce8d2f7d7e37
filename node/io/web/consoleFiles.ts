/** Serves the console's files. A package has them; a checkout bundles them at the first request. */
import { execFile } from 'node:child_process';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import express from 'express';
import type { RequestHandler } from 'express';
import type { SignInIssuer } from '../../../protocol/http/access.ts';
import { originOf } from '../../config/oidcIssuers.ts';
import { HTTP_IDLE_MS_MAX } from '../../frontends/http/message.ts';

const BUILD_MS_MAX = 120_000;
/** Each download holds a file descriptor and buffers. */
const DOWNLOAD_COUNT_MAX = 128;
const POLICY = [
  ...['default-src', 'base-uri', 'form-action', 'frame-ancestors'].map((name) => `${name} 'none'`),
  ...['script-src', 'style-src', 'img-src'].map((name) => `${name} 'self'`),
].join('; ');

/** Nothing inline, generated or foreign may run in these pages. They may call the issuers. */
export function consoleFiles(issuers: readonly SignInIssuer[]): RequestHandler {
  const origins = new Set(issuers.flatMap(({ url, tokenOrigin }) => [originOf(url), tokenOrigin]));
  const policy = `${POLICY}; connect-src ${["'self'", ...origins].join(' ')}`;
  const isCheckout = import.meta.url.endsWith('.ts');
  const fromRoot = (name: string): string =>
    fileURLToPath(new URL(`../../../${name}`, import.meta.url));
  // An image's files all have one time, so validators could keep an old version after an upgrade.
  const serve = express.static(fromRoot(isCheckout ? 'dist/console' : 'console'), {
    cacheControl: false,
    etag: false,
    lastModified: false,
  });
  let building: Promise<unknown> | null = null;
  let downloadCount = 0;
  return async (request, response, next) => {
    if (downloadCount >= DOWNLOAD_COUNT_MAX) {
      response.set('Retry-After', '1').sendStatus(429);
      return;
    }
    downloadCount += 1;
    response.once('close', () => (downloadCount -= 1));
    if (isCheckout) {
      building ??= promisify(execFile)(process.execPath, [fromRoot('scripts/console.ts')], {
        timeout: BUILD_MS_MAX,
      });
      await building.catch((error: unknown) => {
        building = null;
        throw error;
      });
    }
    response.set('Content-Security-Policy', policy).setTimeout(HTTP_IDLE_MS_MAX);
    serve(request, response, next);
  };
}
