import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { FakeCluster } from '../../client/testing/fakeCluster.ts';
import type { CommandContext } from '../command.ts';
import { Output } from '../output/output.ts';
import { confirmEffects } from './confirm.ts';

test.each([
  { answer: undefined, signal: new AbortController().signal, continues: true },
  { answer: 'y', signal: new AbortController().signal, continues: true },
  { answer: '', signal: new AbortController().signal, continues: false },
  { answer: undefined, signal: AbortSignal.abort(), continues: false },
])(
  'after a failed check and the reply $answer, continues: $continues',
  async ({ answer, signal, continues }) => {
    let text = '';
    const print = (more: string): void => void (text += more);
    const ask = answer === undefined ? undefined : () => Promise.resolve(answer);
    const context: Partial<CommandContext> = {
      flags: new Map(),
      output: new Output({ out: print, err: print, ask }, false),
      signal,
      client: () => Promise.resolve(new FakeCluster(1).client()),
    };
    const confirming = confirmEffects(context as CommandContext, 'Delete', () =>
      Promise.reject(new WalrusError('NOT_LEADER', 'No leader')),
    );
    expect(
      await confirming.then(
        () => true,
        () => false,
      ),
    ).toBe(continues);
    expect(/could not check.*No leader/.test(text)).toBe(!signal.aborted);
  },
);
