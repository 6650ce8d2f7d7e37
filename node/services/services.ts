/**
 * Everything that a front end can do (ADR 0210). Each method takes a principal, authorizes it, and
 * throws NOT_AUTHORIZED or does the work. Where a request has several steps, the method returns a
 * handle that offers only what was authorized. A handle lasts for one request.
 */
import { Guard } from '../security/guard.ts';
import type { Security } from '../security/security.ts';
import type { FrontendContext } from '../server/serverContext.ts';
import { AccessService } from './accessService.ts';
import type { Backend } from './backend.ts';
import { BackupService } from './backupService.ts';
import { ClientService } from './clientService.ts';
import { ClusterService } from './clusterService.ts';
import { DeadLetterService } from './deadLetterService.ts';
import { FetchService } from './fetchService.ts';
import { GroupService } from './groupService.ts';
import { MemberService } from './memberService.ts';
import { MirrorService } from './mirrorService.ts';
import { NodeInfo } from './nodeInfo.ts';
import { ProduceService } from './produceService.ts';
import { QueueAdminService } from './queueAdminService.ts';
import { QueueService } from './queueService.ts';
import { SchemaChangeService } from './schemas/schemaChangeService.ts';
import { SchemaService } from './schemas/schemaService.ts';
import { TopicService } from './topicService.ts';
import { TrafficService } from './trafficService.ts';
import { TransactionService } from './transactionService.ts';

export interface Services {
  readonly context: FrontendContext;
  readonly node: NodeInfo;
  readonly produce: ProduceService;
  readonly fetch: FetchService;
  readonly topics: TopicService;
  readonly mirrors: MirrorService;
  readonly members: MemberService;
  readonly groups: GroupService;
  readonly queues: QueueService;
  readonly queueAdmin: QueueAdminService;
  readonly deadLetters: DeadLetterService;
  readonly transactions: TransactionService;
  readonly cluster: ClusterService;
  readonly backups: BackupService;
  readonly clients: ClientService;
  readonly traffic: TrafficService;
  readonly access: AccessService;
  readonly schemas: SchemaService;
  readonly schemaChanges: SchemaChangeService;
}

/** Creates the services of a node. */
export function servicesOf(backend: Backend, { authorizer, passwords }: Security): Services {
  const guard = new Guard(authorizer);
  return {
    context: backend.context,
    node: new NodeInfo(backend, passwords?.math ?? null),
    produce: new ProduceService(backend, guard),
    fetch: new FetchService(backend, guard),
    topics: new TopicService(backend, guard),
    mirrors: new MirrorService(backend, guard),
    members: new MemberService(backend, guard),
    groups: new GroupService(backend, guard),
    queues: new QueueService(backend, guard),
    queueAdmin: new QueueAdminService(backend, guard),
    deadLetters: new DeadLetterService(backend, guard),
    transactions: new TransactionService(backend, guard),
    cluster: new ClusterService(backend, guard),
    backups: new BackupService(backend, guard),
    clients: new ClientService(backend, guard),
    traffic: new TrafficService(backend, guard),
    access: new AccessService(backend, guard),
    schemas: new SchemaService(backend, guard),
    schemaChanges: new SchemaChangeService(backend, guard),
  };
}
