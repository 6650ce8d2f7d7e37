/**
 * As much of the client protocol of NATS as it takes to publish to a stream and to manage one.
 * @see https://docs.nats.io/reference/protocols/client
 */
import { on } from 'node:events';
import type net from 'node:net';
import { openSocket } from '../wire.ts';
import type { Wire } from '../wire.ts';

const END = '\r\n';
const CONNECT = `CONNECT {"verbose":false,"pedantic":false}${END}`;
const GREETING_MS_MAX = 30_000;
/** A server that is not ready does not answer at all. */
const REQUEST_MS_MAX = 2000;

let inboxesCount = 0;

/** Takes what a server sends apart. */
export class NatsDecoder {
  readonly #answer: (text: string) => void;
  #rest = '';

  /** @param answer - Sends something to the server. */
  constructor(answer: (text: string) => void) {
    this.#answer = answer;
  }

  /** @returns the payloads that the bytes complete. @throws {Error} when the server says `-ERR`. */
  push(chunk: Buffer, length = chunk.length): string[] {
    const text = this.#rest + chunk.toString('latin1', 0, length);
    const payloads: string[] = [];
    let at = 0;
    for (let end = text.indexOf(END); end >= 0; end = text.indexOf(END, at)) {
      let next = end + END.length;
      if (text.startsWith('MSG ', at)) {
        // MSG <subject> <sid> [reply-to] <#bytes>, and the payload on the next line.
        const payloadEnd = next + Number(text.slice(text.lastIndexOf(' ', end) + 1, end));
        if (payloadEnd + END.length > text.length) break;
        payloads.push(text.slice(next, payloadEnd));
        next = payloadEnd + END.length;
      } else if (text.startsWith('PING', at)) this.#answer(`PONG${END}`);
      else if (text.startsWith('-ERR', at)) throw new Error(`NATS says ${text.slice(at, end)}`);
      at = next;
    }
    this.#rest = text.slice(at);
    return payloads;
  }
}

/**
 * Checks an acknowledgement of JetStream, without the cost of parsing it as JSON.
 * @throws {Error} unless it says that the stream has stored the message.
 */
export function checkPubAck(payload: string, stream: string): void {
  if (payload.startsWith(`{"stream":"${stream}",`) && !payload.includes('"error"')) return;
  throw new Error(`a publish to JetStream got ${payload}`);
}

/** A connection that publishes to a stream, whose subject is its name. */
export async function openPublisher(
  address: string,
  stream: string,
  payload: string,
): Promise<Wire> {
  const { socket, inbox, decoder } = await openWithInbox(address);
  return {
    socket,
    request: Buffer.from(publish(stream, inbox, payload)),
    countReplies(input, length) {
      const acks = decoder.push(input, length);
      for (const ack of acks) checkPubAck(ack, stream);
      return acks.length;
    },
  };
}

/** Asks JetStream's API on a new connection. @throws {Error} when it refuses or is silent. */
export async function askJetStream(address: string, api: string, body?: object): Promise<unknown> {
  const { socket, inbox, decoder } = await openWithInbox(address);
  try {
    socket.write(publish(`$JS.API.${api}`, inbox, body === undefined ? '' : JSON.stringify(body)));
    const text = await firstOf(socket, REQUEST_MS_MAX, (chunk) => decoder.push(chunk)[0]);
    const answer = JSON.parse(text) as { readonly error?: unknown };
    if (answer.error !== undefined) throw new Error(`JetStream refuses ${api}: ${text}`);
    return answer;
  } finally {
    socket.destroy();
  }
}

/** @param payload - ASCII. */
function publish(subject: string, inbox: string, payload: string): string {
  return `PUB ${subject} ${inbox} ${payload.length}${END}${payload}${END}`;
}

async function openWithInbox(
  address: string,
): Promise<{ readonly socket: net.Socket; readonly inbox: string; readonly decoder: NatsDecoder }> {
  inboxesCount += 1;
  const inbox = `_INBOX.${inboxesCount}`;
  const socket = await openSocket(address);
  const decoder = new NatsDecoder((text) => socket.write(text));
  // The answer to the PING says that the server has the subscription.
  socket.write(`${CONNECT}SUB ${inbox} 1${END}PING${END}`);
  let greeting = '';
  await firstOf(socket, GREETING_MS_MAX, (chunk) => {
    decoder.push(chunk);
    greeting += chunk.toString('latin1');
    return greeting.includes(`PONG${END}`) ? greeting : undefined;
  });
  return { socket, inbox, decoder };
}

/** Reads until `find` finds something. */
async function firstOf(
  socket: net.Socket,
  timeoutMs: number,
  find: (chunk: Buffer) => string | undefined,
): Promise<string> {
  const options = { signal: AbortSignal.timeout(timeoutMs), close: ['close'] };
  for await (const [chunk] of on(socket, 'data', options)) {
    const found = find(chunk as Buffer);
    if (found !== undefined) return found;
  }
  throw new Error('NATS closed a connection');
}
