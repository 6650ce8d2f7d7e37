/** The unfinished jobs of a queue. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import type { HttpFailedJob, HttpJobs } from '../../protocol/http/queues.ts';
import { nameOf } from '../groups/lagCause.ts';
import { send, topicPath, withQuery } from '../lib/api.ts';
import { time, whole } from '../lib/format.ts';
import { linkWith, usePlace } from '../lib/location.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import { Card, Loaded } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';
import { JobName, placeText } from './failures.tsx';
import { useByKey } from './keySearch.tsx';

const PAGE_ROWS = 10;
const STATES = ['Running', 'Retrying', 'Scheduled', 'Waiting'];

type Job = HttpJobs['jobs'][number];

interface Listing {
  readonly state: string;
  readonly onFail: (job: Job) => void;
}

/** Lists the jobs in the state that the URL names. */
export function Jobs({ queue }: { queue: string }): ReactNode {
  const wanted = usePlace().query['jobs'];
  const state = STATES.find((name) => name.toLowerCase() === wanted)?.toLowerCase() ?? 'running';
  const resource = useByKey<HttpJobs>('/queues/-/jobs', { queue, state });
  // The dialog outlasts its row, which vanishes when the job moves between running and retrying.
  const [failing, setFailing] = useState<Job>();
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
        {(found) => <First {...found} state={state} onFail={setFailing} />}
      </Loaded>
      {failing && <Fail queue={queue} job={failing} onClose={() => setFailing(undefined)} />}
    </Card>
  );
}

function First({ jobs, total, isPartial = false, state, onFail }: HttpJobs & Listing): ReactNode {
  const where =
    usePlace().query['key'] === undefined ? 'in the topics that you may read' : 'with this key';
  const canFail = state === 'running' || state === 'retrying';
  return (
    <>
      <Table
        rows={jobs}
        pageRows={PAGE_ROWS}
        keyOf={(each) => `${nameOf(each)}/${each.offset}`}
        empty={
          <p className="muted">
            No job is {state} {where}.
          </p>
        }
        columns={[
          {
            title: 'Job',
            value: placeText,
            cell: (each) => (
              <a href={`#${topicPath(each.topic)}?partition=${each.partition}&from=${each.offset}`}>
                {placeText(each)}
              </a>
            ),
          },
          { title: 'Key', value: (each) => each.key ?? '', className: 'short' },
          { title: 'Attempts', number: (each) => each.deliveryCount, isMinor: true },
          {
            title: state === 'running' ? 'Started' : 'Due',
            number: (each) => each.atMs,
            format: (atMs) => (atMs === 0 ? '' : time(atMs)),
          },
          { title: 'Worker', value: (each) => each.worker, isMinor: true },
          { title: 'Last error', value: (each) => each.error, className: 'prose' },
          {
            title: '',
            className: 'actions',
            cell: (each) =>
              canFail && (
                <button className="quiet danger" aria-label="Fail job" onClick={() => onFail(each)}>
                  Fail
                </button>
              ),
          },
        ]}
      />
      {(isPartial || total > jobs.length) && (
        <p className="muted">
          {isPartial ? 'There may be more.' : `These are the first of ${whole(total)}.`}
        </p>
      )}
    </>
  );
}

function Fail({
  queue,
  job,
  onClose,
}: {
  queue: string;
  job: Job;
  onClose: () => void;
}): ReactNode {
  const { topic, partition, offset } = job;
  const fail = async (): Promise<string> => {
    const path = withQuery('/queues/-/fail', { queue });
    const { withinMs } = await send<HttpFailedJob>('POST', path, { topic, partition, offset });
    const name = `${offset} of ${nameOf(job)}`;
    return withinMs === 0 ? `Failed offset ${name}` : `Offset ${name} fails once its worker stops`;
  };
  return (
    <Dialog title="Fail job" onClose={onClose}>
      <Form submit="Fail" onSubmit={fail}>
        <JobName job={job} />
        <p>It gets no further attempt until it is redriven, and its worker loses the lock.</p>
      </Form>
    </Dialog>
  );
}
