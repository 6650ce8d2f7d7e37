import { expect, test } from '@jest/globals';
import { DEFINITIONS } from './definitions.ts';

/** All messages of rules in CEL. */
function* messages(schema: unknown): Generator<string> {
  if (typeof schema !== 'object' || schema === null) return;
  for (const [key, value] of Object.entries(schema)) {
    if (key !== 'x-kubernetes-validations') yield* messages(value);
    else for (const { message } of value as readonly { message: string }[]) yield message;
  }
}

test.each(DEFINITIONS)(
  'every CEL rule of $kind has a case that it rejects',
  ({ definition, creations, changes }) => {
    const refusals = [...creations, ...changes].flatMap(({ refusal }) => refusal ?? []);
    const all = [...messages(definition)];
    expect(all).not.toEqual([]);
    expect(all.filter((message) => !refusals.some((start) => message.startsWith(start)))).toEqual(
      [],
    );
  },
);
