/** The text protocol: pipelined commands on one connection, answered in order. */
import { ANY } from '../base/access/access.ts';
import { STRING, checkArgument, checkObject, oneOf, toBytes } from '../base/arguments.ts';
import { WalrusError, isWalrusError, messageOf } from '../base/errors.ts';
import type { ByteStream } from '../base/system/network.ts';
import { MIB } from '../base/units.ts';
import { FrameDecoder } from '../protocol/frame.ts';
import {
  TEXT_COMMANDS,
  encodeTextCommand,
  failureOfText,
  parseTextReply,
} from '../protocol/text.ts';
import type { TextCommand, TextReply as ParsedReply } from '../protocol/text.ts';
import { invalidTopicName, nameProblem } from '../protocol/topicName.ts';
import { passwordOf } from './net/credentials.ts';
import type { Credentials } from './net/credentials.ts';
import { tokenOf } from './net/tokenAuthenticator.ts';
import type { ClientWorld } from './world.ts';

const REPLY_BYTES_MAX = 256 * MIB;
/** A command. A string as payload is sent as UTF-8. */
export type TextRequest =
  | Exclude<TextCommand, { type: 'INVALID' | 'PUT' | 'AUTH' }>
  | { readonly type: 'PUT'; readonly topic: string; readonly payload: string | Uint8Array };

/** A decoded reply. */
export type TextReply =
  | Exclude<ParsedReply, { type: 'VALUE' }>
  /** The response to GET. */
  | { readonly type: 'VALUE'; readonly payload: Buffer };

const TYPE = oneOf(...TEXT_COMMANDS.filter((word) => word !== 'AUTH'));

/** How many commands may wait for a reply. */
const IN_FLIGHT_COUNT_MAX = 100_000;

interface Waiting {
  resolve(reply: TextReply): void;
  reject(error: WalrusError): void;
}

export class TextClient {
  readonly #world: ClientWorld;
  readonly #address: string;
  readonly #stream: ByteStream;
  readonly #decoder: FrameDecoder;
  readonly #waiting: Waiting[] = [];
  readonly #timeoutMs: number;
  #unsent: Uint8Array[] | null = [];
  #error: WalrusError | null = null;

  constructor(
    world: ClientWorld,
    address: string,
    options: { readonly timeoutMs: number; readonly credentials?: Credentials | undefined },
  ) {
    const { timeoutMs, credentials } = options;
    this.#world = world;
    this.#address = address;
    this.#timeoutMs = timeoutMs;
    this.#decoder = new FrameDecoder({
      maxFrameBytes: REPLY_BYTES_MAX,
      what: 'reply',
      onFrame: (frame, isOwned) => {
        this.#waiting.shift()?.resolve(replyOf(isOwned ? frame : Buffer.from(frame)));
      },
    });
    this.#stream = world.network.connect(address, {
      onOpen: () => {
        if (credentials === undefined) this.#sendUnsent();
        else void this.#authenticate(world, credentials);
      },
      onData: (chunk) => {
        const problem = this.#decoder.push(chunk);
        if (problem !== null) this.#fail(problem);
      },
      onDrain: () => undefined,
      onClose: (error) => this.#fail(isWalrusError(error) ? error : this.#failed('it was closed')),
    });
  }

  #sendUnsent(): void {
    for (const bytes of this.#unsent ?? []) this.#stream.write(bytes);
    this.#unsent = null;
  }

  async #authenticate(world: ClientWorld, credentials: Credentials): Promise<void> {
    try {
      if ('user' in credentials && credentials.user.includes(' ')) {
        const message = 'The text protocol does not support user names with spaces';
        throw new WalrusError('AUTHENTICATION_FAILED', message);
      }
      const [user, password] =
        'token' in credentials
          ? [ANY, await tokenOf(world, credentials.token)]
          : [credentials.user, await passwordOf(credentials.password)];
      const command = { type: 'AUTH', user, password } as const;
      const reply = await new Promise<TextReply>((resolve, reject) => {
        this.#waiting.unshift({ resolve, reject }); // before the commands that are not sent yet
        this.#stream.write(encodeTextCommand(command));
      });
      if (reply.type === 'ERR') this.#fail(failureOfText(reply.message));
      else this.#sendUnsent();
    } catch (error) {
      this.#fail(isWalrusError(error) ? error : this.#failed(messageOf(error)));
    }
  }

  /**
   * Sends a command. An `ERR` is returned like any other reply.
   * @throws {WalrusError} INVALID_CONFIG, INVALID_TOPIC_NAME, CONNECTION_FAILED, OVERLOADED
   */
  async send(request: TextRequest): Promise<TextReply> {
    const command = commandOf(request);
    if (this.#error !== null) throw this.#error;
    if (this.#waiting.length >= IN_FLIGHT_COUNT_MAX) {
      throw new WalrusError('OVERLOADED', 'Too many commands wait for a reply');
    }
    return await new Promise((resolve, reject) => {
      const timer = this.#world.clock.setTimer(this.#timeoutMs, () => {
        this.#fail(this.#failed(`no reply within ${this.#timeoutMs} ms`));
      });
      this.#waiting.push({
        resolve: (reply) => {
          timer.cancel();
          if (command.type === 'GET' && reply.type === 'VALUE')
            this.#world.tracer?.publish('get', { topic: command.topic, value: reply.payload });
          resolve(reply);
        },
        reject: (error) => {
          timer.cancel();
          reject(error);
        },
      });
      const bytes = encodeTextCommand(command);
      if (this.#unsent === null) this.#stream.write(bytes);
      else this.#unsent.push(bytes);
    });
  }

  close(): void {
    this.#fail(this.#failed('it was closed by the client'));
  }

  /** The same as `close`. */
  [Symbol.dispose](): void {
    this.close();
  }

  #failed(reason: string): WalrusError {
    const message = `The connection with ${this.#address} failed: ${reason}`;
    return new WalrusError('CONNECTION_FAILED', message, { details: { address: this.#address } });
  }

  #fail(error: WalrusError): void {
    if (this.#error !== null) return;
    this.#error = error;
    this.#stream.destroy();
    for (const waiting of this.#waiting.splice(0)) waiting.reject(error);
  }
}

/** The command in the form that is sent. */
function commandOf(request: TextRequest): Exclude<TextCommand, { type: 'INVALID' }> {
  checkObject({ call: 'send()', name: 'type', kind: TYPE }, request);
  checkArgument('The type of a command', request.type, TYPE);
  if (request.type === 'METRICS') return request;
  const { topic } = request;
  checkArgument(`The topic of ${request.type}`, topic, STRING);
  if (topic.includes(' ')) {
    // Otherwise, it would be read as another command.
    throw invalidTopicName(topic, nameProblem(topic) ?? 'it has a space');
  }
  if (request.type !== 'PUT') return request;
  return { ...request, payload: toBytes('The payload of PUT', request.payload) };
}

function replyOf(frame: Uint8Array): TextReply {
  const reply = parseTextReply(frame);
  if (reply.type !== 'VALUE') return reply;
  const { buffer, byteOffset, length } = reply.payload;
  return { type: reply.type, payload: Buffer.from(buffer, byteOffset, length) };
}
