/** The failed records that a queue keeps. */
import type { ReactNode } from 'react';
import type { HttpFailed, HttpResolved } from '../../protocol/http/queues.ts';
import { nameOf } from '../groups/lagCause.ts';
import { send, topicPath, withQuery } from '../lib/api.ts';
import { plural, time, whole } from '../lib/format.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import { Card, Loaded } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';

const PAGE_ROWS = 10;

/** Lists the latest ones, and redrives or discards all. */
export function FailedRecords({ queue }: { queue: string }): ReactNode {
  const path = withQuery('/queues/-/failed', { queue });
  const redrive = async (): Promise<string> => {
    const { redriven, left } = await send<HttpResolved>('POST', path, { action: 'redrive' });
    const rest = left > 0 ? `; the queue is too full for ${whole(left)} more` : '';
    return `Redrove ${plural(redriven, 'record')}${rest}`;
  };
  const discard = async (): Promise<string> => {
    const { discarded } = await send<HttpResolved>('POST', path, { action: 'discard' });
    return `Discarded ${plural(discarded, 'record')}`;
  };
  const actions = (
    <>
      <Action label="Redrive" title="Redrive failed records">
        <Form submit="Redrive" onSubmit={redrive}>
          <p>The workers get all of them again, with a fresh delivery count.</p>
        </Form>
      </Action>
      <Action label="Discard" title="Discard failed records" className="danger">
        <Form submit="Discard" confirm={queue} onSubmit={discard}>
          <p>They stay in their topic, but can no longer be listed or redriven.</p>
        </Form>
      </Action>
    </>
  );
  return (
    <Card title="Failed records" aside={actions}>
      <Loaded resource={useResource<HttpFailed>(path)}>{(found) => <Latest {...found} />}</Loaded>
    </Card>
  );
}

function Latest({ records, total }: HttpFailed): ReactNode {
  return (
    <>
      <Table
        rows={records}
        pageRows={PAGE_ROWS}
        keyOf={(each) => `${nameOf(each)}/${each.offset}`}
        empty={<p className="muted">None in the topics that you may read.</p>}
        columns={[
          {
            title: 'Partition',
            value: nameOf,
            cell: (each) => (
              <a
                className="row"
                href={`#${topicPath(each.topic)}?partition=${each.partition}&from=${each.offset}`}
              >
                {nameOf(each)}
              </a>
            ),
          },
          { title: 'Offset', number: (each) => each.offset },
          { title: 'Deliveries', number: (each) => each.deliveryCount },
          {
            title: 'Failed',
            number: (each) => each.failedAtMs,
            format: (atMs) => (atMs === 0 ? '' : time(atMs)),
          },
          { title: 'Reason', value: (each) => each.reason },
        ]}
      />
      {total > records.length && <p className="muted">These are the latest of {whole(total)}.</p>}
    </>
  );
}
