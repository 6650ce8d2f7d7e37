/** What the first node proposes: the metadata begins with the cluster's id and settings. */
import { supports } from '../../base/cluster/features.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { ClusterConfig } from '../state/types.ts';
import { AUTO_VOTERS, AUTO_VOTERS_MAX } from '../state/voterCount.ts';
import type { NodeParts } from './nodeParts.ts';

/** Retries until the cluster exists. */
export async function createCluster(
  { metadata, identity }: NodeParts,
  wanted: ClusterConfig,
  { logger, pause }: { readonly logger: Logger; readonly pause: () => Promise<void> },
): Promise<void> {
  const isAuto = wanted.metadataVoters === AUTO_VOTERS;
  const config = isAuto ? { ...wanted, metadataVoters: AUTO_VOTERS_MAX } : wanted;
  // After a crash, or after others have joined, a repeat finds that this is already done.
  while (metadata.state.clusterId === '') {
    try {
      await metadata.propose({ type: 'Bootstrap', clusterId: identity.clusterId, config });
    } catch (error) {
      if (!isWalrusError(error) || !error.retriable) throw error;
      logger.log('info', 'the metadata has no leader yet', {
        code: error.code,
        why: error.message,
      });
      await pause();
    }
  }
  if (isAuto && metadata.state.nodes.size === 0) setAutoVotersLater(metadata, logger);
}

/** A cluster begins at feature level 1, which knows only fixed numbers. */
function setAutoVotersLater(service: MetadataService, logger: Logger): void {
  const initial = service.state.config;
  let isProposed = false;
  service.onApplied(() => {
    const { featureLevel, config } = service.state;
    if (isProposed || config !== initial || !supports({ featureLevel }, 'autoVoters')) return;
    isProposed = true;
    service
      .propose({ type: 'SetConfig', config: { ...config, metadataVoters: AUTO_VOTERS } })
      .catch((error: unknown) => {
        if (!isWalrusError(error)) throw error;
        logger.log('info', 'cannot set the number of voters yet', { code: error.code });
        isProposed = false;
      });
  });
}
