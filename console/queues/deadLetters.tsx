/** The dead letters of a queue that no redrive or discard has handled. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import type { HttpDeadLetters, HttpResolvedLetters } from '../../protocol/http/queues.ts';
import { send, topicPath, withQuery } from '../lib/api.ts';
import { plural, whole } from '../lib/format.ts';
import { Action } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import { Card, Loaded } from '../ui/layout.tsx';
import { Failures, type Verb } from './failures.tsx';
import { useByKey } from './keySearch.tsx';

const PATH = '/queues/-/dead-letters';

type Choice = Pick<HttpDeadLetters, 'letters' | 'cursor'>;

/** Takes everything up to the cursor or, without one, exactly the letters. */
async function resolve(queue: string, verb: Verb, { letters, cursor }: Choice): Promise<string> {
  const places = letters.map(({ letterPartition, letterOffset }) => ({
    letterPartition,
    letterOffset,
  }));
  const body = {
    action: verb.toLowerCase(),
    ...(cursor === undefined ? { letters: places } : { cursor }),
  };
  const result = await send<HttpResolvedLetters>('POST', withQuery(PATH, { queue }), body);
  const { redriven, discarded = 0, skipped = 0, gone = 0 } = result;
  if (verb === 'Discard') return `Discarded ${plural(discarded, 'letter')}`;
  const done = `Redrove ${plural(redriven, 'record')}`;
  if (gone === 0)
    return skipped === 0 ? done : `${done}; skipped ${whole(skipped)} that are deleted`;
  throw new Error(
    `${done}. Kept ${plural(gone, 'letter')} whose record is gone: discard, or run walrus queue redrive --if-gone append`,
  );
}

/** Lists the first ones, and redrives or discards one or all of those. */
export function DeadLetters({ queue }: { queue: string }): ReactNode {
  const resource = useByKey<HttpDeadLetters>(PATH, { queue });
  const { data, key } = resource;
  const actions = data && (
    <>
      <a href={`#${topicPath(data.topic)}`}>Open {data.topic}</a>
      {data.letters.length > 0 && (
        <>
          <Action label="Redrive all" title="Redrive dead letters">
            <LettersForm queue={queue} verb="Redrive" list={data} />
          </Action>
          <Action label="Discard all" title="Discard dead letters" className="danger">
            <LettersForm queue={queue} verb="Discard" list={data} />
          </Action>
        </>
      )}
    </>
  );
  const empty = key === undefined ? 'None wait for a redrive.' : 'None has this key.';
  return (
    <Card title="Dead letters" aside={actions}>
      <Loaded resource={resource}>
        {({ letters, remaining }) => (
          <>
            <Failures
              rows={letters}
              empty={remaining > 0 ? '' : empty}
              resolve={(verb, letter) => resolve(queue, verb, { letters: [letter] })}
            />
            {remaining > 0 && (
              <p className="muted">
                Up to {whole(remaining)} more follow. <code>walrus queue redrive</code> takes all.
              </p>
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}

/** It acts on the list as it was when the form opened. */
function LettersForm({
  queue,
  verb,
  list,
}: {
  queue: string;
  verb: Verb;
  list: Choice;
}): ReactNode {
  const [choice] = useState(list);
  const { length } = choice.letters;
  return (
    <Form
      submit={verb}
      confirm={verb === 'Discard' ? queue : undefined}
      onSubmit={() => resolve(queue, verb, choice)}
    >
      <p>
        {verb === 'Redrive'
          ? `The workers get ${plural(length, 'record')} again, with a fresh delivery count.`
          : `This discards ${plural(length, 'dead letter')}. They stay in their topic, and no redrive takes them.`}
      </p>
    </Form>
  );
}
