/** Turns a node's settings into the options of its authorizer. */
import type { Logger } from '../../../base/system/log.ts';
import { isGroupPrincipal } from '../../../base/access/principals.ts';
import { ownAccessOf, requiresAuthentication } from '../../config/accessMode.ts';
import type { NodeSettings } from '../../config/config.ts';
import { listenersOf, nameFormsOf } from '../../config/listenerSecurity.ts';
import type { AuditLog } from '../../security/auditLog.ts';
import type { AccessOptions } from '../../security/authorizer.ts';
import type { SecurityOptions } from '../../security/security.ts';
import type { AdminGateOptions } from '../http/adminGate.ts';

/** A super user in Kafka's notation only gets a warning: nodes have always started with one. */
export function accessOptionsOf(
  settings: NodeSettings,
  logger: Logger,
): AccessOptions & Pick<SecurityOptions, 'logins' | 'nameForms' | 'ownAccess'> {
  const { accessControl: mode, superUsers, oidcIssuers } = settings;
  for (const name of superUsers) {
    if (name.startsWith('User:') || isGroupPrincipal(name))
      logger.log('warn', 'superUsers takes user names without "User:", and no groups', { name });
  }
  return {
    mode,
    semantics: settings.aclSemantics,
    superUsers: superUsers.map((name) => name.replace(/^"(.*=.*)"$/, '$1')),
    logins: new Map(listenersOf(settings).map(({ name, login }) => [name, login])),
    nameForms: nameFormsOf(settings),
    ownAccess: ownAccessOf(settings),
    issuerNames: oidcIssuers.map(({ name }) => name),
  };
}

/** A given token is required. The admin API can create users, so a required login closes it too. */
export function adminGateOptionsOf(settings: NodeSettings, audit: AuditLog): AdminGateOptions {
  const isClosed = settings.adminTokenFile !== '' || requiresAuthentication(settings);
  return {
    mode: isClosed ? 'on' : settings.accessControl,
    trustedProxies: settings.httpTrustedProxies,
    tokenFile: settings.adminTokenFile,
    audit,
  };
}
