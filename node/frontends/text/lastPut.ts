/**
 * The last PUT of a connection: where it went, and whether the client may write there. The next PUT
 * to the same topic is recognised by its bytes, so it needs neither an object nor a look at the
 * access rules.
 */
import type { WalrusError } from '../../../base/errors.ts';
import type { Guard } from '../../security/guard.ts';
import type { TopicPuts } from './putMerger.ts';
import type { TextCommands } from './textCommands.ts';

const SPACE = 0x20;
/** `PUT ` */
const PREFIX = [0x50, 0x55, 0x54, SPACE] as const;
const NO_PAYLOAD = new Uint8Array(0);

export class LastPut {
  readonly #commands: TextCommands;
  readonly #guard: Guard;
  #puts: TopicPuts | null = null;
  #refusal: WalrusError | null = null;
  /** The version by which PUTs to that topic are allowed; null if they are not. */
  #version: number | null = null;

  constructor(commands: TextCommands, guard: Guard) {
    this.#commands = commands;
    this.#guard = guard;
  }

  /** Why it is refused; null if it is not. */
  get refusal(): WalrusError | null {
    return this.#refusal;
  }

  /** Where its record begins in the command. */
  get recordStart(): number {
    return PREFIX.length + (this.#puts?.nameBytes.length ?? 0) + 1;
  }

  /** Takes the next command. @returns null unless it is a PUT to a topic that is known here. */
  next(frame: Uint8Array): TopicPuts | null {
    for (let i = 0; i < PREFIX.length; i += 1) if (frame[i] !== PREFIX[i]) return null;
    const known = this.#puts;
    const isAllowed = this.#version === this.#guard.version;
    if (isAllowed && known?.isGone === false && hasTopic(frame, known.nameBytes)) return known;
    const topicEnd = frame.indexOf(SPACE, PREFIX.length);
    if (topicEnd < 0) return null;
    const topic = frame.subarray(PREFIX.length, topicEnd);
    const puts = this.#commands.putsOf(topic);
    this.#puts = puts;
    if (puts === null) return null;
    this.#refusal = this.#guard.refusal({ type: 'PUT', topic: puts.name, payload: NO_PAYLOAD });
    this.#version = this.#guard.allowedAt;
    return puts;
  }

  /** The client is somebody else now. */
  forget(): void {
    this.#puts = null;
  }
}

function hasTopic(frame: Uint8Array, topic: Uint8Array): boolean {
  if (frame[PREFIX.length + topic.length] !== SPACE) return false;
  for (let i = 0; i < topic.length; i += 1) {
    if (frame[PREFIX.length + i] !== topic[i]) return false;
  }
  return true;
}
