/**
 * The network between nodes with TLS. While it is optional, a node that does not speak TLS, or
 * whose certificate is not accepted, is connected to without it. So a running cluster can change
 * node by node.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { ByteStream, ConnectHandlers, Network } from '../../../base/system/network.ts';
import type { TcpNetwork } from '../net/tcpNetwork.ts';
import type { Certificates } from './certificates.ts';
import type { TlsGate } from './tlsGate.ts';

/**
 * How soon after a failure the next attempt must follow to be made without TLS. Later ones try TLS
 * again: the node may have been restarted with it.
 */
const PLAIN_MS = 5_000;

export class PeerNetwork implements Network {
  readonly #network: TcpNetwork;
  readonly #certificates: Certificates;
  readonly #gate: TlsGate;
  readonly #isRequired: boolean;
  readonly #onDial: ((address: string) => void) | undefined;
  /** When TLS failed last, by the address of a node. */
  readonly #failedAtMs = new Map<string, number>();

  constructor(
    network: TcpNetwork,
    options: {
      readonly certificates: Certificates;
      readonly gate: TlsGate;
      readonly isRequired: boolean;
      readonly onDial?: (address: string) => void;
    },
  ) {
    this.#network = network;
    this.#certificates = options.certificates;
    this.#gate = options.gate;
    this.#isRequired = options.isRequired;
    this.#onDial = options.onDial;
  }

  connect(address: string, handlers: ConnectHandlers): ByteStream {
    this.#onDial?.(address);
    if (this.#isRequired) return this.#network.connect(address, handlers, this.#certificates);
    const sinceMs = performance.now() - (this.#failedAtMs.get(address) ?? -Infinity);
    if (sinceMs < PLAIN_MS) return this.#network.connect(address, handlers);
    return this.#network.connect(address, this.#watched(address, handlers), this.#certificates);
  }

  listen: Network['listen'] = (host, port, accept) =>
    this.#network.listen(host, port, accept, this.#gate);

  /** Notices why no connection came about. */
  #watched(address: string, handlers: ConnectHandlers): ConnectHandlers {
    let isOpen = false;
    return {
      bulkSilenceMs: handlers.bulkSilenceMs,
      onOpen: () => {
        isOpen = true;
        handlers.onOpen();
      },
      onData: (chunk) => handlers.onData(chunk),
      onDrain: () => handlers.onDrain(),
      onClose: (error) => {
        const isOfTls = !isOpen && error instanceof WalrusError && concernsTls(error);
        if (isOfTls) this.#failedAtMs.set(address, performance.now());
        handlers.onClose(isOfTls ? withoutTls(error) : error);
      },
    };
  }
}

/** Some that do not speak TLS close the connection without a word. */
function concernsTls({ code, details }: WalrusError): boolean {
  return code === 'TLS_FAILED' || details['errno'] === 'ECONNRESET';
}

function withoutTls(cause: WalrusError): WalrusError {
  const message = `${cause.message}; TLS is optional, so the next attempt is made without it`;
  return new WalrusError('CONNECTION_FAILED', message, { details: cause.details, cause });
}
