/** The commands of the text protocol: `register`, `put`, `get`, `state`, `metrics`. */
import { WalrusError, connectText, textFailure } from '../../client/index.ts';
import type { TextReply } from '../../client/index.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { argumentOf } from '../command.ts';
import { EXIT } from '../output/output.ts';
import { noteStalls } from '../output/stallNote.ts';
import { firstReachable } from '../reachable.ts';

type TextRequest = Parameters<ReturnType<typeof connectText>['send']>[0];

const TOPIC = { name: 'TOPIC', description: 'the topic' };

/**
 * Asks the first node that can be reached, and no other: a PUT or GET that is sent twice may take
 * effect twice.
 */
async function ask(context: CommandContext, request: TextRequest): Promise<TextReply> {
  const { addresses, tls, auth } = context;
  const address = addresses.length === 1 ? addresses[0] : await firstReachable(addresses);
  if (address === undefined) {
    const message = `None of the nodes can be reached: ${addresses.join(', ')}`;
    throw new WalrusError('CONNECTION_FAILED', message, {
      details: { addresses: addresses.join(', ') },
    });
  }
  const connection = connectText(address, { ...auth, tls: tls ?? false });
  try {
    return await connection.send(request);
  } finally {
    connection.close();
  }
}

function show(context: CommandContext, reply: TextReply): number {
  const { output } = context;
  switch (reply.type) {
    case 'OK':
      output.result({ reply: 'OK' }, 'OK');
      return EXIT.ok;
    case 'EMPTY':
      output.result({ reply: 'EMPTY' }, 'EMPTY');
      return EXIT.ok;
    case 'VALUE':
      if (output.isJson) output.result({ reply: 'OK', value: text(reply.payload) }, []);
      else void output.bytes(Buffer.concat([Buffer.from('OK '), reply.payload, Buffer.from('\n')]));
      return EXIT.ok;
    case 'JSON':
      output.result(JSON.parse(reply.text), reply.text);
      return EXIT.ok;
    case 'ERR':
      throw textFailure(reply);
  }
}

function text(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

function topicCommand(type: 'REGISTER' | 'GET' | 'STATE'): CommandBody {
  return {
    args: [TOPIC],
    flags: {},
    async run(context) {
      return show(context, await ask(context, { type, topic: argumentOf(context, 0) }));
    },
  };
}

export const register = topicCommand('REGISTER');
export const get = topicCommand('GET');
export const state = topicCommand('STATE');

export const put: CommandBody = {
  args: [
    TOPIC,
    {
      name: 'PAYLOAD',
      description: 'the value; several words are joined by single spaces',
      isList: true,
    },
  ],
  flags: {},
  async run(context) {
    const payload = Buffer.from(context.args.slice(1).join(' '));
    const reply = ask(context, { type: 'PUT', topic: argumentOf(context, 0), payload });
    const stopNoting = noteStalls(context.output, () => (context.signal.aborted ? null : 0));
    return show(context, await reply.finally(stopNoting));
  },
};

export const metrics: CommandBody = {
  args: [],
  flags: {},
  async run(context) {
    return show(context, await ask(context, { type: 'METRICS' }));
  },
};
