/** Who the caller is, and signing in and out. */
import { WalrusError } from '../../../../base/errors.ts';
import { SESSION, TOKEN } from '../../../../protocol/http/access.ts';
import { object, string } from '../../../../protocol/http/schema.ts';
import { checkPrivacy } from '../authenticate.ts';
import { route } from '../route.ts';

export const SESSION_ROUTES = {
  describeSession: route({
    method: 'GET',
    path: '/session',
    summary: 'Describes the caller and the node.',
    isPublic: true,
    response: SESSION,
    handle: ({ services, principal, options, exchange }) => ({
      user: principal.caller.user,
      isAuthenticated: principal.authenticator.isDone,
      groups: principal.caller.groups,
      isRestricted: options.enforcesAcls || options.requiresUser,
      acceptsAcls: services.access.acceptsAcls(),
      isLimited: services.access.isLimited(principal),
      acceptsPasswords: exchange.isPrivate,
      acceptsTokens: exchange.isPrivate && principal.authenticator.acceptsTokens,
      issuers: exchange.isPrivate ? (options.signInIssuers ?? []) : [],
      restoresTopics: services.backups.isOffered(principal),
      hasSchemaRegistry: options.schemaOf !== null || services.schemas.isEnabled(),
      hasBuiltInRegistry: services.schemas.isEnabled(),
      nodeId: services.node.nodeId,
      version: services.context.softwareVersion,
    }),
  }),
  createSession: route({
    method: 'POST',
    path: '/session',
    summary: 'Exchanges a password for a bearer token that every node accepts for 8 hours.',
    isPublic: true,
    body: object({ user: string, password: string }),
    bodyBytesMax: 8192,
    response: TOKEN,
    handle({ principal: { authenticator }, exchange }, _, { user, password }) {
      if (authenticator.isDone)
        throw new WalrusError('MALFORMED', 'Send this request without an Authorization header');
      checkPrivacy(exchange);
      return authenticator.openSession(user, password);
    },
  }),
  deleteSession: route({
    method: 'DELETE',
    path: '/session',
    summary:
      'Signs out: every node then rejects the bearer token from `POST /session` that this request has.',
    handle: ({ principal }) => principal.authenticator.closeSession(),
  }),
};
