/** The failed records that a queue keeps. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import type { HttpFailed, HttpResolved } from '../../protocol/http/queues.ts';
import { send, withQuery } from '../lib/api.ts';
import { plural, whole } from '../lib/format.ts';
import { Action } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import { Card, Loaded } from '../ui/layout.tsx';
import { Failures, type Verb } from './failures.tsx';
import { useByKey } from './keySearch.tsx';

const PATH = '/queues/-/failed';

/** A form acts on the list as it was when the form opened. */
interface FormProps {
  readonly queue: string;
  readonly list: HttpFailed & { readonly key?: string | undefined };
}

async function resolve(queue: string, verb: Verb, choice: object): Promise<string> {
  const body = { ...choice, action: verb.toLowerCase() };
  const { redriven, discarded, left } = await send<HttpResolved>(
    'POST',
    withQuery(PATH, { queue }),
    body,
  );
  if (verb === 'Discard') return `Discarded ${plural(discarded, 'record')}`;
  const rest = left > 0 ? `; the queue is too full for ${whole(left)} more` : '';
  return `Redrove ${plural(redriven, 'record')}${rest}`;
}

/** Lists the latest ones, and redrives or discards one, those of a key, or all. */
export function FailedRecords({ queue }: { queue: string }): ReactNode {
  const resource = useByKey<HttpFailed>(PATH, { queue });
  const { data, key } = resource;
  const actions = data && data.total > 0 && (
    <>
      <Action label="Redrive all" title="Redrive failed records">
        <RedriveForm queue={queue} list={{ ...data, key }} />
      </Action>
      <Action label="Discard all" title="Discard failed records" className="danger">
        <DiscardForm queue={queue} list={{ ...data, key }} />
      </Action>
    </>
  );
  const empty = key === undefined ? 'None in the topics that you may read.' : 'None has this key.';
  return (
    <Card title="Failed records" aside={actions}>
      <Loaded resource={resource}>
        {({ records, total }) => (
          <>
            <Failures
              rows={records}
              empty={empty}
              resolve={(verb, { topic, partition, offset }) =>
                resolve(queue, verb, { jobs: [{ topic, partition, offset }] })
              }
            />
            {total > records.length && (
              <p className="muted">These are the latest of {whole(total)}.</p>
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}

function RedriveForm({ queue, list }: FormProps): ReactNode {
  const [{ total, listed, key }] = useState(list);
  return (
    <Form submit="Redrive" onSubmit={() => resolve(queue, 'Redrive', { listed, key })}>
      <p>The workers get {plural(total, 'record')} again, with a fresh delivery count.</p>
    </Form>
  );
}

function DiscardForm({ queue, list }: FormProps): ReactNode {
  const [{ total, listed, key }] = useState(list);
  return (
    <Form
      submit="Discard"
      confirm={queue}
      onSubmit={() => resolve(queue, 'Discard', { listed, key })}
    >
      <p>
        This discards {plural(total, 'failed record')}, but none that fail from now on. They stay in
        their topic, and can no longer be listed or redriven.
      </p>
    </Form>
  );
}
