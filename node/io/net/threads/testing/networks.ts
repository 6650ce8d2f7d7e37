/** Real networks for tests that run with and without I/O threads. */
import { SharedRegion } from '../../../../../base/binary/sharedRegion.ts';
import { MIB } from '../../../../../base/units.ts';
import { TcpNetwork, type TcpNetworkOptions } from '../../tcpNetwork.ts';
import { IoThreads } from '../ioThreads.ts';

export const PLACES = ['the event loop', 'an I/O thread'] as const;

/** The test closes it. */
export function networkOn(place: (typeof PLACES)[number], options?: TcpNetworkOptions): TcpNetwork {
  if (place === 'the event loop') return new TcpNetwork(options);
  const onFailed = (error: Error): never => {
    throw error;
  };
  const threads = new IoThreads({ count: 1, region: new SharedRegion(8 * MIB), onFailed });
  return new TcpNetwork({ ...options, threads });
}
