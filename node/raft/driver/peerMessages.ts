/**
 * Encodes and decodes messages between servers. It attaches the bytes that the core only refers to,
 * and keeps the addresses in the messages. It holds messages back while they may depend on a
 * promise that is not durable yet.
 */
import { isWalrusError, type WalrusError } from '../../../base/errors.ts';
import { logIndex } from '../../../base/units.ts';
import type { Envelope } from '../events.ts';
import type { OrderedWrites } from '../log/orderedWrites.ts';
import type { RaftLog } from '../log/raftLog.ts';
import { decodeMessage, encodeMessage } from '../messageCodec.ts';
import type { Message } from '../messages.ts';
import { latestConfiguration } from '../raft.ts';
import type { Raft } from '../raft.ts';
import type { Member, ServerId } from '../types.ts';
import { AddressBook } from './addressBook.ts';
import type { RaftDriverOptions } from './options.ts';

/** While the disk does not answer, further messages are dropped, as a network might. */
const HELD_COUNT_MAX = 256;
const SNAPSHOT_READS_MAX = 64;

export interface PeerMessagesOptions extends Pick<
  RaftDriverOptions,
  'address' | 'logger' | 'send'
> {
  readonly raft: Raft;
  readonly log: RaftLog;
  readonly writes: OrderedWrites;
  /** A snapshot cannot be read. */
  onFailed(error: WalrusError): void;
}

export class PeerMessages {
  readonly #options: PeerMessagesOptions;
  readonly #addresses = new AddressBook();
  /** The messages behind the last barrier; null once that is passed. */
  #held: { readonly to: Member; readonly bytes: Uint8Array }[] | null = null;
  #heldCount = 0;
  #snapshotReadCount = 0;

  constructor(options: PeerMessagesOptions) {
    this.#options = options;
  }

  /** The address in the server's own messages. */
  heardAddressOf(id: ServerId): string | null {
    return id === this.#options.raft.id ? this.#options.address : this.#addresses.heard(id);
  }

  /** Records the address of a server, which is newer than that in the configuration. */
  learnAddress(id: ServerId, address: string): void {
    this.#addresses.learn(id, address);
  }

  /** Reads a message and records the sender's address. Returns null if it cannot be read. */
  decode(from: ServerId, bytes: Uint8Array): Message | null {
    try {
      const { senderAddress, message } = decodeMessage(bytes);
      this.#addresses.learn(from, senderAddress);
      return message;
    } catch (error) {
      if (!isWalrusError(error, 'MALFORMED', 'UNSUPPORTED_VERSION')) throw error;
      this.#options.logger.log('warn', 'A Raft message cannot be read and is dropped', {
        from,
        error: error.message,
      });
      return null;
    }
  }

  send({ to, message }: Envelope): void {
    const { configuration } = latestConfiguration(this.#options.raft);
    const member = this.#addresses.find(to, configuration);
    if (member === null) return; // a removed server that has never sent us a message
    const { log } = this.#options;
    if (message.type === 'AppendEntries') {
      const { lastIndex, ...rest } = message;
      const from = logIndex(rest.prevLogIndex + 1);
      this.#send(member, {
        ...rest,
        entries: lastIndex < from ? [] : log.entries(from, lastIndex),
      });
    } else if (message.type !== 'InstallSnapshot') {
      this.#send(member, message);
    } else if (this.#snapshotReadCount < SNAPSHOT_READS_MAX) {
      const { lengthBytes, ...rest } = message;
      this.#snapshotReadCount += 1;
      log.readSnapshot(rest.snapshot, rest.offset, lengthBytes, (data) => {
        this.#snapshotReadCount -= 1;
        if (isWalrusError(data)) this.#options.onFailed(data);
        else this.#send(member, { ...rest, data });
      });
    }
  }

  get isHolding(): boolean {
    return this.#held !== null;
  }

  /** No later message leaves before the writes so far are done. */
  barrier(): void {
    this.#held = [];
    const held = this.#held;
    this.#options.writes.whenDone(() => {
      if (this.#held === held) this.#held = null;
      this.#heldCount -= held.length;
      for (const { to, bytes } of held) this.#options.send(to, [bytes]);
    });
  }

  #send(to: Member, message: Message): void {
    if (this.#held && this.#heldCount >= HELD_COUNT_MAX) return;
    const bytes = encodeMessage(message, this.#options.address);
    if (this.#held === null) {
      this.#options.send(to, [bytes]);
      return;
    }
    this.#held.push({ to, bytes });
    this.#heldCount += 1;
  }
}
