/** The running, retrying or scheduled jobs of a queue. */
import type { ReactNode } from 'react';
import type { HttpFailedJob, HttpJobs } from '../../protocol/http/queues.ts';
import { nameOf } from '../groups/lagCause.ts';
import { send, topicPath, withQuery } from '../lib/api.ts';
import { time, whole } from '../lib/format.ts';
import { linkWith, usePlace } from '../lib/location.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import { Card, Loaded } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';

const PAGE_ROWS = 10;
const STATES = ['Running', 'Retrying', 'Scheduled'];

interface Listing {
  queue: string;
  state: string;
}

/** Lists the jobs in the state that the URL names. */
export function Jobs({ queue }: { queue: string }): ReactNode {
  const wanted = usePlace().query['jobs'];
  const state = STATES.find((name) => name.toLowerCase() === wanted)?.toLowerCase() ?? 'running';
  const resource = useResource<HttpJobs>(withQuery('/queues/-/jobs', { queue, state }));
  return (
    <Card title="Jobs">
      <nav className="tabs" aria-label="States of jobs">
        {STATES.map((name) => (
          <a
            key={name}
            href={linkWith({ jobs: name.toLowerCase() })}
            aria-current={name.toLowerCase() === state && 'page'}
          >
            {name}
          </a>
        ))}
      </nav>
      <Loaded resource={resource}>
        {(found) => <First {...found} queue={queue} state={state} />}
      </Loaded>
    </Card>
  );
}

function First({ jobs, total, queue, state }: HttpJobs & Listing): ReactNode {
  return (
    <>
      <Table
        rows={jobs}
        pageRows={PAGE_ROWS}
        keyOf={(each) => `${nameOf(each)}/${each.offset}`}
        empty={<p className="muted">No job is {state} in the topics that you may read.</p>}
        columns={[
          {
            title: 'Job',
            value: (each) => `${nameOf(each)} at ${each.offset}`,
            cell: (each) => (
              <a href={`#${topicPath(each.topic)}?partition=${each.partition}&from=${each.offset}`}>
                {nameOf(each)} at {each.offset}
              </a>
            ),
          },
          { title: 'Key', value: (each) => each.key ?? '' },
          { title: 'Attempts', number: (each) => each.deliveryCount },
          {
            title: state === 'running' ? 'Started' : 'Due',
            number: (each) => each.atMs,
            format: (atMs) => (atMs === 0 ? '' : time(atMs)),
          },
          { title: 'Worker', value: (each) => each.worker },
          { title: 'Last error', value: (each) => each.error, className: 'prose' },
          {
            title: 'Actions',
            value: () => '',
            cell: (each) => state !== 'scheduled' && <Fail queue={queue} job={each} />,
          },
        ]}
      />
      {total > jobs.length && <p className="muted">These are the first of {whole(total)}.</p>}
    </>
  );
}

function Fail({ queue, job }: { queue: string; job: HttpJobs['jobs'][number] }): ReactNode {
  const { topic, partition, offset } = job;
  const fail = async (): Promise<string> => {
    const path = withQuery('/queues/-/fail', { queue });
    const { withinMs } = await send<HttpFailedJob>('POST', path, { topic, partition, offset });
    const name = `${offset} of ${nameOf(job)}`;
    return withinMs === 0 ? `Failed offset ${name}` : `Offset ${name} fails once its worker stops`;
  };
  return (
    <Action label="Fail" title="Fail job" className="danger">
      <Form submit="Fail" onSubmit={fail}>
        <p>The job gets no further attempt until it is redriven, and its worker loses the lock.</p>
      </Form>
    </Action>
  );
}
