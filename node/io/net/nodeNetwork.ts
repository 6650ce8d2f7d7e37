/** The network of a real node, as its settings describe it. */
import type { SharedRegion } from '../../../base/binary/sharedRegion.ts';
import type { WalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { NodeSettings } from '../../config/config.ts';
import { REFUSALS_COUNT_MAX } from '../../frontends/connectionLimit.ts';
import { TcpNetwork } from './tcpNetwork.ts';
import { IoThreads } from './threads/ioThreads.ts';

interface NodeNetworkOptions {
  /** null without I/O threads. */
  readonly region: SharedRegion | null;
  readonly logger: Logger;
  /** As `TcpNetworkOptions`. */
  readonly onRefused: () => void;
  /** As `IoThreadsOptions`. */
  readonly onFailed: (error: WalrusError) => void;
}

export function nodeNetwork(settings: NodeSettings, options: NodeNetworkOptions): TcpNetwork {
  const { region, logger, onRefused, onFailed } = options;
  return new TcpNetwork({
    threads: region && new IoThreads({ count: settings.ioThreads, region, onFailed }),
    maxStreams: settings.maxConnections + REFUSALS_COUNT_MAX,
    onRefused,
    logger,
  });
}
