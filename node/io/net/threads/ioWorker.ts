/** An I/O thread (ioThreads.ts). It runs the TCP and TLS code that the event loop runs. */
import type net from 'node:net';
import process from 'node:process';
import tls from 'node:tls';
import { parentPort, workerData } from 'node:worker_threads';
import { assertDefined } from '../../../../base/assert.ts';
import { RealClock } from '../../process/realClock.ts';
import { installSharedCopy } from '../../threads/sharedCopy.ts';
import { NOT_ENCRYPTED, TlsHandshakes, crowdLimits } from '../../tls/tlsHandshakes.ts';
import type { HandshakeSettings, Passage } from '../../tls/tlsHandshakes.ts';
import { TcpNetwork } from '../tcpNetwork.ts';
import { Channel } from './channel.ts';
import type { IoWorkerData, PortMessage } from './messages.ts';
import { ThreadEnd } from './threadEnd.ts';

installSharedCopy();
const port = assertDefined(parentPort, 'The I/O worker runs in a thread');
const { region, checksumNotes, commands, reports, threadCount } = workerData as IoWorkerData;
const network = new TcpNetwork();
// The event loop has a share too, for the HTTP ports.
const { slices, isMemoryShort } = crowdLimits(threadCount + 1);
const limits = { slices, isMemoryShort, shareCount: threadCount };
/** Of the ports with TLS. */
const handshakes = new Map<number, TlsHandshakes>();
const end = new ThreadEnd({
  channel: new Channel({
    outgoing: reports,
    incoming: commands,
    wake: () => port.postMessage(null),
  }),
  region,
  checksumNotes,
  clock: new RealClock(),
  connect: ({ address, material, silenceMs }, handlers) =>
    network.dial(address, handlers, material && tls.createSecureContext(material), silenceMs),
  onStop: () => process.exit(),
});

function secure(portId: number, settings: HandshakeSettings): void {
  const known = handshakes.get(portId);
  if (known !== undefined) {
    known.setMaterial(settings.material);
    return;
  }
  const onFailure = (host: string, reason: string): void =>
    end.reportFailure({ portId, host, reason });
  handshakes.set(portId, new TlsHandshakes(settings, limits, onFailure));
}

function take(portId: number, accepted: net.Socket): void {
  const pass = (socket: net.Socket, passage: Passage, first: Uint8Array | null): void => {
    network.adopt(socket, { security: null, refusal: null, first }, (stream) =>
      end.accept(stream, { portId, address: stream.remoteAddress, passage }),
    );
  };
  const gate = handshakes.get(portId);
  if (gate === undefined) pass(accepted, NOT_ENCRYPTED, null);
  else gate.admit(accepted, pass);
}

port.on('message', (message: PortMessage) => {
  // Node.js takes up to a thousand messages in a row, so the channel is read after them.
  if (message === null) setImmediate(() => end.receive());
  else if (message.type === 'Secure') secure(message.portId, message.settings);
  else if (message.type === 'Take') take(message.portId, message.socket);
  else handshakes.get(message.portId)?.close();
});
