/** Text commands on many connections, each with several under way. */
import { FrameDecoder } from '../protocol/frame.ts';
import { encodeTextCommand, encodeTextReply, parseTextReply } from '../protocol/text.ts';
import type { TextReply } from '../protocol/text.ts';
import { runSocketLoad } from './socketLoad.ts';
import { openSocket } from './wire.ts';
import type { SocketLoadOptions } from './socketLoad.ts';
import type { Wire } from './wire.ts';
import type { Sample } from './types.ts';

const REPLY_BYTES_MAX = 64 * 1024;
const OK = [...encodeTextReply({ type: 'OK' })];

export interface TextLoadOptions extends SocketLoadOptions {
  readonly addresses: readonly string[];
  readonly command: Parameters<typeof encodeTextCommand>[0];
  /** What every reply must be. */
  readonly reply: TextReply['type'];
}

/** Runs a load; the rate counts replies. @throws {Error} when one is another than it must be. */
export async function runTextLoad(options: TextLoadOptions): Promise<Sample> {
  const { addresses, command } = options;
  const request = encodeTextCommand(command);
  const open = async (index: number): Promise<Wire> => ({
    socket: await openSocket(addresses[index % addresses.length] ?? ''),
    request,
    countReplies: replyCounter(options),
  });
  return await runSocketLoad(open, options);
}

function replyCounter({ command, reply: wanted }: TextLoadOptions): Wire['countReplies'] {
  let count = 0;
  const decoder = new FrameDecoder({
    maxFrameBytes: REPLY_BYTES_MAX,
    what: 'reply',
    onFrame: (frame) => {
      const reply = parseTextReply(frame);
      if (reply.type !== wanted) throw new Error(`a ${command.type} got ${JSON.stringify(reply)}`);
      count += 1;
    },
  });
  return (input, length) => {
    const isOneOk = length === OK.length && OK.every((byte, at) => input[at] === byte);
    if (isOneOk && wanted === 'OK' && decoder.pendingBytes === 0) return 1;
    count = 0;
    const problem = decoder.push(input.subarray(0, length));
    if (problem !== null) throw problem;
    return count;
  };
}
