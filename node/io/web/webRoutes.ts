/** Puts the HTTP API and the console on the HTTP port, behind the checks that browsers need. */
import express from 'express';
import type { RequestHandler, Response, Router } from 'express';
import { WalrusError } from '../../../base/errors.ts';
import type { Random } from '../../../base/system/random.ts';
import { API_PATH, CONSOLE_PATH } from '../../../protocol/http/common.ts';
import { requiresAuthentication } from '../../config/accessMode.ts';
import type { NodeSettings } from '../../config/config.ts';
import { httpLoginOf } from '../../config/listenerSecurity.ts';
import { signInIssuersOf } from '../../config/oidcIssuers.ts';
import type { HttpApiOptions } from '../../frontends/http/exchange.ts';
import { failureOf, statusOf } from '../../frontends/http/failures.ts';
import type { HttpApi } from '../../frontends/http/httpApi.ts';
import { hostProblem, isFromBrowser, originProblem } from '../../frontends/http/sameOrigin.ts';
import { httpConnectionCountMax } from '../net/serverLimits.ts';
import { basePathOf, exchangeOf } from './exchange.ts';
import { TrustedProxies } from './proxies.ts';
import { fetchLatestId, fetchSchema } from './outsideRegistry.ts';
import { consoleFiles } from './consoleFiles.ts';

export const SECURITY_HEADERS = {
  'Cache-Control': 'no-store',
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'; sandbox",
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'same-origin',
  'X-Content-Type-Options': 'nosniff',
};

/** The front end's options; undefined if it is off. */
export function httpApiOptionsOf(
  settings: NodeSettings,
  random: Random,
): HttpApiOptions | undefined {
  if (!settings.httpApi) return undefined;
  const { schemaRegistryUrl: url, schemaRegistryAuthFile: authFile } = settings;
  return {
    ...admissionOptionsOf(settings, random),
    connectionCountMax: httpConnectionCountMax(settings),
    schemaOf: url === '' ? null : (id, authorize) => fetchSchema({ url, authFile }, id, authorize),
    ...(url !== '' && { latestSchemaIdOf: (subject) => fetchLatestId({ url, authFile }, subject) }),
    signInIssuers: signInIssuersOf(settings.oidcIssuers),
  };
}

/** What the client port demands of a client holds on every port that serves it over HTTP. */
export function admissionOptionsOf(
  settings: NodeSettings,
  random: Random,
): Omit<HttpApiOptions, 'connectionCountMax' | 'schemaOf'> {
  return {
    random,
    enforcesAcls: settings.accessControl === 'on',
    requiresPrivacy: settings.clientTls === 'required',
    requiresUser: requiresAuthentication(settings),
    login: httpLoginOf(settings),
  };
}

/** @param apiOf - Returns null while the node does not serve. */
export function webRoutes(settings: NodeSettings, apiOf: () => HttpApi | null): Router {
  const routes = ownRoutes(settings, apiOf);
  // Routes that the caller adds, such as the admin API, are not served under the base path.
  const router = express.Router();
  if (settings.httpBasePath !== '') router.use(settings.httpBasePath, routes);
  return router.use(routes);
}

function ownRoutes(settings: NodeSettings, apiOf: () => HttpApi | null): Router {
  const router = express.Router({ strict: true });
  const proxies = new TrustedProxies(settings.httpTrustedProxies);
  const hosts = [settings.httpHost, settings.httpAdvertiseHost, ...settings.httpAllowedHosts];
  const ownPagesOnly = guard((header) => hostProblem(header, hosts) ?? originProblem(header));
  const ownHostsOnly = guard((header) => hostProblem(header, hosts));
  router.use(['/admin', '/metrics'], (request, response, next) => {
    if (isFromBrowser((name) => request.get(name))) ownHostsOnly(request, response, next);
    else next();
  });
  // Browsers send an Origin with every request that changes something; other clients send none.
  router.use('/admin', (request, response, next) => {
    if (request.get('origin') === undefined) next();
    else ownPagesOnly(request, response, next);
  });
  if (!settings.httpApi) {
    const message = 'The HTTP API and the console are off: start the node with --http-api';
    return router.use([API_PATH, CONSOLE_PATH], (_request, response) =>
      reject(response, new WalrusError('UNKNOWN_COMMAND', message)),
    );
  }
  router.use(API_PATH, ownPagesOnly, async (request, response) => {
    const api = apiOf();
    if (api !== null) await api.serve(exchangeOf(request, response, proxies.senderOf(request)));
    else reject(response, new WalrusError('METADATA_UNAVAILABLE', 'The node is starting'));
  });
  router.get(['/', CONSOLE_PATH], (request, response) => {
    // A relative one also works behind a proxy that strips a prefix without naming it.
    response.set(SECURITY_HEADERS).redirect(`${basePathOf(request) || '.'}${CONSOLE_PATH}/`);
  });
  // Other pages may link to the console: a link only reads.
  router.use(CONSOLE_PATH, ownHostsOnly, consoleFiles(signInIssuersOf(settings.oidcIssuers)));
  return router;
}

function guard(problemOf: typeof originProblem): RequestHandler {
  return (request, response, next) => {
    response.set(SECURITY_HEADERS);
    const problem = problemOf((name) => request.get(name));
    if (problem === null) next();
    else reject(response, new WalrusError('NOT_AUTHORIZED', problem));
  };
}

function reject(response: Response, error: WalrusError): void {
  response.status(statusOf(error, true)).json(failureOf(error));
}
