/** What the commands of the text protocol do, except for the fast path of PUT. */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { decodeUtf8Lossy } from '../../../base/bytes.ts';
import { failureText } from '../../../protocol/text.ts';
import type { TextCommand, TextReply } from '../../../protocol/text.ts';
import { clusterView } from '../../controller/clusterView.ts';
import { PutHabit } from './gathering.ts';
import type { PutOwner } from './putProducer.ts';
import type { PutMerger, TopicPuts } from './putMerger.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { Handed } from '../../coordinators/cursors/handed.ts';
import type { SharedCursors } from '../../coordinators/cursors/sharedCursors.ts';
import { raftMetrics, topicState } from './textStatus.ts';
import type { TopicAdmin } from '../../services/admin/topicAdmin.ts';

/** Called once. `handed`: the record in the reply, which is settled when the reply is written. */
export type ReplyDone = (reply: TextReply, handed: Handed | null) => void;

/** The receiver of a reply. */
export interface ReplyTo {
  /** Whether its connection is still open. */
  isOpen(): boolean;
  readonly done: ReplyDone;
}

const OK: TextReply = { type: 'OK' };
const EMPTY: TextReply = { type: 'EMPTY' };

export interface CommandServices {
  readonly context: ServerContext;
  readonly router: Router;
  readonly merger: PutMerger;
  readonly cursors: SharedCursors;
  readonly topics: TopicAdmin;
}

export class TextCommands {
  readonly #services: CommandServices;

  constructor(services: CommandServices) {
    this.#services = services;
  }

  /** Where PUTs of a topic go; null if the topic is not known here, or the name is invalid. */
  putsOf(name: Uint8Array): TopicPuts | null {
    const topic = this.#services.router.knownTopic(decodeUtf8Lossy(name));
    return topic === undefined ? null : this.#services.merger.topic(topic);
  }

  /** Runs a command. */
  run(command: Exclude<TextCommand, { type: 'AUTH' }>, to: ReplyTo): void {
    const { done } = to;
    switch (command.type) {
      case 'INVALID':
        this.#services.context.metrics.failed('text', 'MALFORMED');
        done({ type: 'ERR', message: command.message }, null);
        break;
      case 'METRICS': {
        const view = clusterView(this.#services.context.parts, 'Memory');
        done({ type: 'JSON', text: raftMetrics(view) }, null);
        break;
      }
      case 'GET':
        this.get(command.topic, to);
        break;
      case 'PUT':
        // Copied, because the topic has to be looked up first, and the frame is only valid in this
        // turn.
        this.#answer(this.#put(command.topic, command.payload.slice()), done);
        break;
      case 'REGISTER':
        this.#answer(this.#register(command.topic), done);
        break;
      case 'STATE':
        this.#answer(this.#state(command.topic), done);
        break;
    }
  }

  #answer(reply: Promise<TextReply>, done: ReplyDone): void {
    reply
      .catch((error: unknown) => this.#failed(error))
      .then((answer) => done(answer, null))
      .catch((bug: unknown) => this.#services.context.onBug(bug));
  }

  #failed(error: unknown): TextReply {
    if (!isWalrusError(error)) throw error;
    this.#services.context.metrics.failed('text', error.code);
    return { type: 'ERR', message: failureText(error) };
  }

  async #register(name: string): Promise<TextReply> {
    await this.#services.topics.create({ name, partitions: 1, ifNotExists: true });
    return OK;
  }

  async #state(name: string): Promise<TextReply> {
    const topic = await this.#services.router.findTopic(name);
    const { router, context } = this.#services;
    return { type: 'JSON', text: topicState(router.metadata, context.parts.session, topic) };
  }

  async #put(name: string, payload: Uint8Array): Promise<TextReply> {
    const topic = await this.#services.router.findTopic(name);
    const puts = this.#services.merger.topic(topic);
    const problem = puts.whyNotTaken(payload.length);
    if (problem !== null) throw problem;
    if (this.#services.context.budget.isExhausted) {
      throw new WalrusError('OVERLOADED', 'overloaded: too many requests are under way');
    }
    return await new Promise((resolve, reject) => {
      const owner: PutOwner = {
        habit: new PutHabit(),
        put: (_slot, error) => {
          if (error === null) resolve(OK);
          else reject(error);
        },
      };
      puts.put(payload, 0, payload.length, { owner, slot: 0 });
    });
  }

  /** The next record of a topic's shared cursor. */
  get(name: string, to: ReplyTo): void {
    const topic = this.#services.router.knownTopic(name);
    if (topic === undefined) {
      this.#services.router.findTopic(name).then(
        (found) => this.#getFrom(found.name, to),
        (error: unknown) => to.done(this.#failed(error), null),
      );
      return;
    }
    this.#getFrom(name, to);
  }

  /**
   * Whether a topic is known here, so that its GETs may run concurrently: they are served in order.
   */
  isKnown(name: string): boolean {
    return this.#services.router.knownTopic(name) !== undefined;
  }

  #getFrom(name: string, to: ReplyTo): void {
    const { done } = to;
    const topic = this.#services.router.knownTopic(name);
    if (topic === undefined) {
      done({ type: 'ERR', message: `unknown topic ${name}` }, null);
      return;
    }
    this.#services.cursors.next(topic, {
      isWanted: () => to.isOpen(),
      done: (error, handed) => {
        if (error !== null) done(this.#failed(error), null);
        else if (handed === null) done(EMPTY, null);
        else done({ type: 'VALUE', payload: handed.value }, handed);
      },
    });
  }
}
