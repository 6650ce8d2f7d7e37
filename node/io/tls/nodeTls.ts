/** What a node does with TLS on its three ports, by its settings. */
import type { X509Certificate } from 'node:crypto';
import type { Registry } from 'prom-client';
import type { Clock } from '../../../base/system/clock.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { Network } from '../../../base/system/network.ts';
import { SILENT_MS_MAX } from '../../../protocol/dialect.ts';
import type { NodeSettings } from '../../config/config.ts';
import { listenersOf } from '../../config/listenerSecurity.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import type { TcpNetwork } from '../net/tcpNetwork.ts';
import { certificateNamer } from './certificateUser.ts';
import { Certificates } from './certificates.ts';
import { NodeHosts } from './nodeHosts.ts';
import { PeerNetwork } from './peerNetwork.ts';
import { clientRule, peerRule } from './shownCertificate.ts';
import { CLIENT_WAITING_COUNT_MAX, TlsGate } from './tlsGate.ts';
import type { TlsGateOptions } from './tlsGate.ts';
import { registerTlsMetrics, totalOf } from './tlsMetrics.ts';
import { crowdLimits } from './tlsHandshakes.ts';

const REFUSALS = {
  client: 'This port requires TLS: turn TLS on in the client (walrus: --tls)',
  peer: 'This port requires TLS: set peerTls to optional on the other node first',
  http: 'This port requires HTTPS',
} as const;

type Port = keyof typeof REFUSALS;

export interface NodeTlsOptions {
  readonly settings: NodeSettings;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class NodeTls {
  /** Null where TLS is off. */
  readonly gates: Readonly<Record<Port, TlsGate | null>>;
  /** Of the client listeners with TLS; null is the default one. */
  readonly listenerGates = new Map<string | null, TlsGate>();
  readonly #options: NodeTlsOptions;
  readonly #certificates: Certificates;
  readonly #nodeHosts: NodeHosts;

  private constructor(options: NodeTlsOptions, certificates: Certificates) {
    this.#options = options;
    this.#certificates = certificates;
    const { peerTls, httpTls, tlsReservedUsers, seeds, join } = options.settings;
    this.#nodeHosts = new NodeHosts([...seeds, ...join]);
    const { slices, isMemoryShort } = crowdLimits(options.settings.ioThreads + 1);
    for (const listener of listenersOf(options.settings)) {
      const { name, tls, certificates: asked } = listener;
      const gate = this.#gate('client', tls, {
        rule: asked === 'none' ? null : clientRule(asked === 'required'),
        clientCaFile: listener.clientCaFile,
        userOf: certificateNamer(listener, tlsReservedUsers, options.logger),
        waitingCountMax: CLIENT_WAITING_COUNT_MAX,
        silentMsMax: SILENT_MS_MAX,
        slices,
        isMemoryShort,
      });
      if (gate !== null) this.listenerGates.set(name, gate);
    }
    // A node that may also connect without TLS loses nothing by a certificate that is not accepted.
    const ofPeers = peerTls === 'required' ? peerRule(() => this.#nodeHosts.list()) : null;
    this.gates = {
      client: this.listenerGates.get(null) ?? null,
      peer: this.#gate('peer', peerTls, { rule: ofPeers }),
      http: this.#gate('http', httpTls, { rule: null, slices }),
    };
  }

  /**
   * Reads the certificate, if a port needs it.
   * @returns null if TLS is off on all ports.
   * @throws {WalrusError} INVALID_CONFIG
   */
  static async open(options: NodeTlsOptions): Promise<NodeTls | null> {
    const { settings, clock, logger } = options;
    const { peerTls, httpTls } = settings;
    const ofListeners = listenersOf(settings).map(({ tls }) => tls);
    if ([...ofListeners, peerTls, httpTls].every((each) => each === 'off')) return null;
    const files = {
      certFile: settings.tlsCertFile,
      keyFile: settings.tlsKeyFile,
      caFile: settings.tlsCaFile,
      clientCaFiles: listenersOf(settings).flatMap(({ clientCaFile }) => clientCaFile || []),
    };
    const isForPeers = peerTls !== 'off';
    const certificates = await Certificates.open({ files, isForPeers, clock, logger });
    certificates.watch();
    return new NodeTls(options, certificates);
  }

  /** The network for the transport between nodes. */
  peerNetwork(network: TcpNetwork, parts: () => NodeParts | null): Network {
    this.#nodeHosts.members = () => memberAddresses(parts());
    const { peer: gate } = this.gates;
    if (gate === null) return network;
    const isRequired = this.#options.settings.peerTls === 'required';
    return new PeerNetwork(network, {
      certificates: this.#certificates,
      gate,
      isRequired,
      onDial: (address) => this.#nodeHosts.noteDialed(address),
    });
  }

  /** As `Certificates.authorities`. */
  authorities(clientCaFile: string): readonly X509Certificate[] {
    return this.#certificates.authorities(clientCaFile);
  }

  registerGauges(registry: Registry): void {
    const client = totalOf([...this.listenerGates.values()]);
    registerTlsMetrics(registry, {
      certificates: this.#certificates,
      gates: { ...this.gates, client },
    });
  }

  #gate(
    port: Port,
    mode: string,
    own: Pick<
      TlsGateOptions,
      | 'rule'
      | 'clientCaFile'
      | 'userOf'
      | 'silentMsMax'
      | 'slices'
      | 'waitingCountMax'
      | 'isMemoryShort'
    >,
  ): TlsGate | null {
    if (mode === 'off') return null;
    return new TlsGate({
      certificates: this.#certificates,
      plainRefusal: mode === 'required' ? REFUSALS[port] : null,
      ...own,
      logger: this.#options.logger,
    });
  }
}

/** After a restart without a quorum, only the Raft configuration may have them. */
function memberAddresses(parts: NodeParts | null): string[] {
  if (parts === null) return [];
  const { voters, learners } = parts.raft.status().configuration;
  return [
    ...[...voters, ...learners].map(({ address }) => address),
    ...[...parts.metadata.state.nodes.values()].map(({ peerAddress }) => peerAddress),
  ];
}
