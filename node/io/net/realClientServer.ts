/** The client server of a real node, as its settings describe it. */
import * as crypto from 'node:crypto';
import { SOFTWARE_VERSION } from '../../../base/version.ts';
import { scramMathOf } from '../../../protocol/scram.ts';
import type { NodeSettings } from '../../config/config.ts';
import { accessOptionsOf } from '../access/accessOptions.ts';
import { RealScratchFile } from '../disk/realScratchFile.ts';
import type { SchemaRegistry } from '../schemas/schemaRegistry.ts';
import { limitsOf } from './serverLimits.ts';
import type { AuditLog } from '../../security/auditLog.ts';
import { ClientServer } from '../../frontends/clientServer.ts';
import type { TokenVerifier } from '../../security/tokenVerifier.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { httpApiOptionsOf } from '../web/webRoutes.ts';
import type { Random } from '../../../base/system/random.ts';
import type { ServerOptions } from '../../server/serverContext.ts';

interface RealServerOptions extends Omit<ServerOptions, 'scratch' | 'limits' | 'softwareVersion'> {
  readonly settings: NodeSettings;
  readonly random: Random;
  readonly audit: AuditLog;
  readonly verifyToken: TokenVerifier | undefined;
  readonly schemas: SchemaRegistry;
}

export function realClientServer(parts: NodeParts, options: RealServerOptions): ClientServer {
  const { settings, random, audit, verifyToken, schemas, ...world } = options;
  return new ClientServer(parts, {
    ...world,
    scratch: new RealScratchFile(`${settings.dataDir}/spill`),
    softwareVersion: SOFTWARE_VERSION,
    security: {
      ...accessOptionsOf(settings, world.logger),
      scram: scramMathOf(crypto),
      verifyToken,
      random,
      audit,
    },
    limits: limitsOf(settings),
    http: httpApiOptionsOf(settings, random),
    ...schemas.serverOptions(random),
  });
}
