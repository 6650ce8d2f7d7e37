/** The paths and methods of the admin API on the HTTP port. node/admin decides the answers. */
import express from 'express';
import type { NextFunction, Request, RequestHandler, Response, Router } from 'express';
import { WalrusError, isWalrusError, messageOf } from '../../../base/errors.ts';
import type { AdminApi } from '../../admin/adminApi.ts';
import { answerOf } from '../../../protocol/admin/refusal.ts';

/** More than any request of the API needs. */
const BODY_BYTES_MAX = 4096;

/** The routes below `/admin/v1`. @param gate - Decides who may use them. */
export function adminRoutes(api: AdminApi, gate?: RequestHandler): Router {
  const router = express.Router();
  if (gate !== undefined) router.use(gate);
  router.use(express.json({ limit: BODY_BYTES_MAX }));
  router.get(
    '/node',
    answer(() => api.node()),
  );
  router.get(
    '/cluster',
    answer(() => api.cluster()),
  );
  addNodeRoutes(router, api);
  router.get(
    '/groups',
    answer(({ query: { name } }) => (typeof name === 'string' ? api.group(name) : api.groups())),
  );
  router.get(
    '/groups/:group',
    answer(({ params }) => api.group(String(params['group']))),
  );
  router.post(
    '/bootstrap',
    answer(({ body }) => api.bootstrap(body)),
  );
  router.post(
    '/recover',
    answer(({ body }) => api.recover(body)),
  );
  router.post(
    '/drain',
    answer(() => api.drain()),
  );
  router.delete(
    '/drain',
    answer(() => api.undrain()),
  );
  router.post(
    '/leadership',
    answer(({ body }) => api.moveLeadership(body)),
  );
  router.post(
    '/voters',
    answer(({ body }) => api.setVoters(body)),
  );
  addUserRoutes(router, api);
  router.get(
    '/upgrade',
    answer(() => api.upgrade(false)),
  );
  router.post(
    '/upgrade',
    answer(() => api.upgrade(true)),
  );
  addBackupRoutes(router, api);
  router.use(refuse);
  return express.Router().use('/admin/v1', router);
}

function addUserRoutes(router: Router, api: AdminApi): void {
  router.put(
    '/users/:user',
    answer(({ params, body }) => api.putUser(String(params['user']), body)),
  );
  router.get(
    '/users/:user/origin',
    answer(({ params }) => api.passwordOrigin(String(params['user']))),
  );
  router.put(
    '/users/:user/origin',
    answer(({ params, body }) => api.setPasswordOrigin(String(params['user']), body)),
  );
}

function addBackupRoutes(router: Router, api: AdminApi): void {
  router.post(
    '/backup',
    answer(({ body }) => api.backUp(body)),
  );
  router.post(
    '/backup/claim',
    answer(({ body }) => api.decideOnBackups('Claim', body)),
  );
  router.post(
    '/backup/adopt',
    answer(({ body }) => api.decideOnBackups('Adopt', body)),
  );
  router.post(
    '/backup/verify',
    answer(({ body }) => api.verifyTails(body)),
  );
  router.post(
    '/backup/release-retention',
    answer(({ body }) => api.decideOnBackups('ReleaseRetention', body)),
  );
  router.get(
    '/topic-restores',
    answer(() => api.topicRestores()),
  );
  router.post(
    '/topic-restores',
    answer(({ body }) => api.restoreTopic(body)),
  );
  router.delete(
    '/topic-restores/:topic',
    answer(({ params }) => api.decideOnBackups('CancelTopicRestore', params)),
  );
}

/** Routes that concern one node, or its disk. */
function addNodeRoutes(router: Router, api: AdminApi): void {
  router.get(
    '/nodes',
    answer(() => api.nodes()),
  );
  router.get(
    '/load',
    answer(() => api.load()),
  );
  router.get(
    '/nodes/:node/decommission',
    answer(({ params }) => api.leavingNode(String(params['node']))),
  );
  router.post(
    '/nodes/:node/decommission',
    answer(({ params }) => api.decommission(String(params['node']), true)),
  );
  router.delete(
    '/nodes/:node/decommission',
    answer(({ params }) => api.decommission(String(params['node']), false)),
  );
  router.put(
    '/teams',
    answer(({ body }) => api.setTeams(body)),
  );
  router.put(
    '/evacuation',
    answer(({ body }) => api.evacuate(body)),
  );
  router.put(
    '/nodes/:node/zone',
    answer(({ params, body }) => api.setZone(String(params['node']), body)),
  );
  router.put(
    '/nodes/:node/listeners',
    answer(({ params, body }) => api.setListeners(String(params['node']), body)),
  );
  router.post(
    '/disks/:disk/lost',
    answer(({ params, body }) => api.markDiskLost(String(params['disk']), body)),
  );
  router.get(
    '/nodes/:node/can-restart',
    answer(({ params }) => api.canRestart(String(params['node']))),
  );
}

/** Answers with the result of a handler. `refuse` handles what it throws. */
function answer(handler: (request: Request) => unknown) {
  return async (request: Request, response: Response): Promise<void> => {
    response.set('Cache-Control', 'no-store').json(await handler(request));
  };
}

/** Express recognises an error handler by its four parameters. */
function refuse(error: unknown, _request: Request, response: Response, next: NextFunction): void {
  const failure = isBodyError(error)
    ? new WalrusError('MALFORMED', `The body cannot be read: ${messageOf(error)}`)
    : error;
  if (!isWalrusError(failure)) {
    next(error);
    return;
  }
  const { status, body } = answerOf(failure);
  response.set('Cache-Control', 'no-store').status(status).json(body);
}

/** What the parser reports about an invalid body. */
function isBodyError(error: unknown): boolean {
  if (typeof error !== 'object' || error === null || !('status' in error)) return false;
  return 'type' in error && typeof error.status === 'number' && error.status < 500;
}
