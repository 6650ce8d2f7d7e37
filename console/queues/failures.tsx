/** The table of failed records or dead letters, with the actions on a single one. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import type { HttpFailed } from '../../protocol/http/queues.ts';
import { nameOf } from '../groups/lagCause.ts';
import { topicPath } from '../lib/api.ts';
import { time } from '../lib/format.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import { Table } from '../ui/table.tsx';

const PAGE_ROWS = 10;
const EFFECTS = {
  Redrive: 'The workers get it again, with a fresh delivery count.',
  Discard: 'It stays in its topic, and can no longer be listed or redriven.',
};

type Failure = HttpFailed['records'][number];
export type Verb = keyof typeof EFFECTS;

/** `mails/0 at 12`. */
export function placeText(job: Pick<Failure, 'topic' | 'partition' | 'offset'>): string {
  return `${nameOf(job)} at ${job.offset}`;
}

/** Names a job in a dialog. */
export function JobName({
  job,
}: {
  job: Pick<Failure, 'topic' | 'partition' | 'offset' | 'key'>;
}): ReactNode {
  return (
    <p>
      Job <code>{placeText(job)}</code>
      {job.key !== null && (
        <>
          {' '}
          with key <code>{job.key}</code>
        </>
      )}
    </p>
  );
}

interface FailuresProps<Row> {
  readonly rows: readonly Row[];
  readonly empty: string;
  /** Resolves to a confirmation. */
  readonly resolve: (verb: Verb, row: Row) => Promise<string>;
}

export function Failures<Row extends Failure>({
  rows,
  empty,
  resolve,
}: FailuresProps<Row>): ReactNode {
  // The dialog outlasts its row, which a poll may move to another page.
  const [chosen, choose] = useState<{ verb: Verb; row: Row }>();
  const button = (verb: Verb, row: Row): ReactNode => (
    <button
      className="quiet"
      aria-label={`${verb} ${placeText(row)}`}
      onClick={() => choose({ verb, row })}
    >
      {verb}
    </button>
  );
  return (
    <>
      <Table
        rows={rows}
        pageRows={PAGE_ROWS}
        keyOf={(each) => `${placeText(each)}/${each.failedAtMs}`}
        empty={<p className="muted">{empty}</p>}
        columns={[
          { title: 'Record', value: placeText, cell: RecordLink },
          { title: 'Key', value: (each) => each.key ?? '', className: 'short' },
          { title: 'Deliveries', number: (each) => each.deliveryCount || null, isMinor: true },
          {
            title: 'Failed',
            number: (each) => each.failedAtMs,
            format: (atMs) => (atMs === 0 ? '' : time(atMs)),
            isMinor: true,
          },
          { title: 'Reason', value: (each) => each.reason, className: 'prose' },
          {
            title: '',
            className: 'actions',
            cell: (row) => (
              <>
                {button('Redrive', row)}
                {button('Discard', row)}
              </>
            ),
          },
        ]}
      />
      {chosen && (
        <Dialog title={`${chosen.verb} job`} onClose={() => choose(undefined)}>
          <Form submit={chosen.verb} onSubmit={() => resolve(chosen.verb, chosen.row)}>
            <JobName job={chosen.row} />
            <p>{EFFECTS[chosen.verb]}</p>
          </Form>
        </Dialog>
      )}
    </>
  );
}

function RecordLink(job: Failure): ReactNode {
  const { topic, partition, offset } = job;
  return (
    <a
      href={`#${topicPath(topic)}?partition=${partition}&from=${offset}&record=${partition}-${offset}`}
    >
      {placeText(job)}
    </a>
  );
}
