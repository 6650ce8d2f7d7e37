/**
 * Assembles what the services are built on. Nothing here authorizes: these parts also serve the
 * requests that other nodes have authorized and forwarded.
 */
import { SharedCursors } from '../coordinators/cursors/sharedCursors.ts';
import { CommittedOffsets } from '../coordinators/groups/committedOffsets.ts';
import { DescribedMembers } from '../coordinators/groups/describedMembers.ts';
import { GroupCoordinator } from '../coordinators/groups/groupCoordinator.ts';
import { GroupExpiry } from '../coordinators/groups/groupExpiry.ts';
import { Membership } from '../coordinators/groups/membership.ts';
import { OffsetCommitter } from '../coordinators/groups/offsetCommitter.ts';
import { GroupLag } from '../coordinators/lag/groupLag.ts';
import { DeadLetters } from '../coordinators/shares/deadLetters.ts';
import { LocalShares } from '../coordinators/shares/localShares.ts';
import { QueueRouter } from '../coordinators/shares/queueRouter.ts';
import { ShareAdmin } from '../coordinators/shares/shareAdmin.ts';
import { ShareSessions } from '../coordinators/shares/shareSessions.ts';
import { Transactions } from '../coordinators/transactions/transactions.ts';
import { AppendQueues } from '../log/append/appendQueues.ts';
import { Appender } from '../log/append/appender.ts';
import { COUNT_CLIENT_USES, COUNT_COORDINATOR_SEEKERS } from '../../protocol/peer/nodeFacts.ts';
import { Handovers } from '../log/append/handovers.ts';
import { serveLeaderProducers } from '../log/append/leaderProducers.ts';
import { ProducerActivity } from '../log/append/producerActivity.ts';
import { ProducerIds } from '../log/append/producerIds.ts';
import { PutMerger } from '../log/append/putMerger.ts';
import type { PutServices } from '../log/append/putProducer.ts';
import { Fetcher } from '../log/read/fetcher.ts';
import { LogReader } from '../log/read/logReader.ts';
import { OffsetLookup } from '../log/read/offsetLookup.ts';
import { LogProgress } from '../log/read/progress.ts';
import { Router } from '../log/router.ts';
import type { Authorizer } from '../security/authorizer.ts';
import type { ServerContext } from '../server/serverContext.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import { Stops } from '../start/stops.ts';
import { AccessAdmin } from './admin/accessAdmin.ts';
import { ClusterAdmin } from './admin/clusterAdmin.ts';
import { ClusterClients } from './admin/clusterClients.ts';
import { ClusterTraffic } from './admin/clusterTraffic.ts';
import { DescribeService } from './admin/describeService.ts';
import { LossAdmin } from './admin/lossAdmin.ts';
import { MirrorAdmin } from './admin/mirrorAdmin.ts';
import { MovedKeys } from './admin/movedKeys.ts';
import { NodesAdmin } from './admin/nodesAdmin.ts';
import { RecordDeletion } from './admin/recordDeletion.ts';
import { ReplicaVerification } from './admin/replicaVerification.ts';
import { StorageQuotaAdmin } from './admin/storageQuotaAdmin.ts';
import { TopicAdmin } from './admin/topicAdmin.ts';
import { TopicSizes } from './admin/topicSizes.ts';
import { TopicWatch } from './admin/topicWatch.ts';
import { RegistryBackend } from './schemas/registryBackend.ts';

type Context = ServerContext<keyof NodeParts>;

export class Backend {
  readonly context: Context;
  readonly router: Router;
  readonly appender: Appender;
  readonly merger: PutMerger;
  readonly handovers: Handovers;
  readonly producerActivity: ProducerActivity;
  readonly producerIds: ProducerIds;
  readonly fetcher: Fetcher;
  readonly offsets: OffsetLookup;
  readonly cursors: SharedCursors;
  readonly committed: CommittedOffsets;
  readonly coordinator: GroupCoordinator;
  readonly membership: Membership;
  readonly transactions: Transactions;
  readonly describedMembers: DescribedMembers;
  readonly lag: GroupLag;
  readonly shares: LocalShares;
  readonly shareSessions: ShareSessions;
  readonly shareAdmin: ShareAdmin;
  readonly queues: QueueRouter;
  readonly describe: DescribeService;
  readonly watch: TopicWatch;
  readonly topics: TopicAdmin;
  readonly movedKeys: MovedKeys;
  readonly mirrors: MirrorAdmin;
  readonly deletion: RecordDeletion;
  readonly access: AccessAdmin;
  readonly storageQuotas: StorageQuotaAdmin;
  readonly registry: RegistryBackend;
  readonly cluster: ClusterAdmin;
  readonly loss: LossAdmin;
  readonly nodes: NodesAdmin;
  readonly verification: ReplicaVerification;
  readonly clients: ClusterClients;
  readonly traffic: ClusterTraffic;
  readonly sizes: TopicSizes;
  readonly #queues: AppendQueues;
  readonly #stops = new Stops();

  /** @param answer - Reports the outcome of a batch of merged values to their writers. */
  constructor(context: Context, authorizer: Authorizer, answer: PutServices['answer']) {
    const { metadata, rpc, clock } = context;
    const stops = this.#stops;
    const router = new Router(context, context.clock);
    const reading = {
      context,
      router,
      reader: new LogReader(context, router),
      progress: new LogProgress(context),
    };
    this.context = context;
    this.router = router;
    const expiry = stops.add(new GroupExpiry(context));
    const committer = new OffsetCommitter(metadata, expiry, (commits) => ({
      type: 'CommitPositions',
      commits,
    }));
    this.committed = new CommittedOffsets(context, router, committer);
    this.coordinator = stops.add(new GroupCoordinator(context, expiry));
    const { coordinator } = this;
    this.transactions = new Transactions({ context, router, coordinator, expiry });
    this.producerIds = new ProducerIds(metadata, clock);
    serveLeaderProducers(context);
    this.#queues = stops.add(new AppendQueues(context, router));
    this.appender = new Appender(context, router, this.#queues);
    this.topics = new TopicAdmin(context, router);
    this.offsets = new OffsetLookup(reading);
    this.movedKeys = new MovedKeys(reading, this.offsets);
    this.cursors = stops.add(new SharedCursors({ ...reading, committer }));
    this.describe = new DescribeService(context, router);
    this.fetcher = new Fetcher(reading);
    this.deletion = new RecordDeletion(reading, this.offsets);
    this.mirrors = new MirrorAdmin(reading);
    this.access = new AccessAdmin(metadata);
    this.storageQuotas = new StorageQuotaAdmin(context);
    this.registry = new RegistryBackend(context);
    this.cluster = new ClusterAdmin(context);
    this.loss = new LossAdmin(context);
    this.nodes = new NodesAdmin(context);
    const members = new DescribedMembers(context, router, this.coordinator);
    this.describedMembers = members;
    this.lag = stops.add(new GroupLag({ ...reading, members, offsets: this.offsets }));
    this.merger = stops.add(
      new PutMerger({
        context,
        router,
        producerIds: this.producerIds,
        queues: this.#queues,
        answer,
      }),
    );
    this.membership = new Membership(router, this.coordinator);
    this.watch = new TopicWatch(context);
    this.verification = new ReplicaVerification(context, router);
    this.clients = new ClusterClients(context);
    this.traffic = new ClusterTraffic(context);
    this.sizes = new TopicSizes(context);
    this.handovers = new Handovers(context, this.#queues);
    this.producerActivity = new ProducerActivity(clock);
    rpc.handle(COUNT_CLIENT_USES, () => ({
      count: Number(this.producerActivity.isRecent) + Number(coordinator.isExpectedByMembers),
    }));
    rpc.handle(COUNT_COORDINATOR_SEEKERS, () => ({ count: 0 }));
    const deadLetters = new DeadLetters(context, this.appender, authorizer);
    this.shares = stops.add(new LocalShares(reading, this.fetcher, this.offsets, deadLetters));
    this.shareSessions = new ShareSessions(this.shares);
    this.shareAdmin = new ShareAdmin(reading, this.offsets, expiry);
    this.queues = new QueueRouter(reading, this.shares, this.shareAdmin);
  }

  /** Whether no append is pending. */
  get isIdle(): boolean {
    return this.merger.isIdle && this.#queues.isIdle;
  }

  /** Drops the waiting batches of Kafka clients, whose connections have just been closed. */
  releaseKafkaBatches(): void {
    this.#queues.release();
  }

  /** Fails pending requests. */
  stop(): void {
    this.#stops.run();
  }
}
