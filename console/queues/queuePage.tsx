/** One queue. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import type { HttpQueue } from '../../protocol/http/queues.ts';
import { nameOf } from '../groups/lagCause.ts';
import { send, topicPath, withQuery } from '../lib/api.ts';
import { age, compact, plural, whole } from '../lib/format.ts';
import { useHistory } from '../lib/history.tsx';
import { useIsLimited } from '../lib/session.ts';
import { useResource } from '../lib/useResource.ts';
import { Chart } from '../ui/chart.tsx';
import { Action } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import type { Done } from '../ui/form.tsx';
import { Card, Header, Loaded, None, Notice, PartialNotice, Stats } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';
import { BACKLOG_COLUMNS } from './backlogColumns.ts';
import { DeadLetters } from './deadLetters.tsx';
import { FailedRecords } from './failedRecords.tsx';
import { Jobs } from './jobs.tsx';
import { KeySearch } from './keySearch.tsx';
import { SideEffects } from '../ui/sideEffects.tsx';
import { queueProgressEffects } from '../../base/cluster/sideEffects.ts';

const PAUSED = 'share.delivery.paused';

/** Shows the backlog, where failed records go, and the configs. */
export function QueuePage({ name }: { name: string }): ReactNode {
  const path = withQuery('/queues/-', { queue: name });
  const resource = useResource<HttpQueue>(path);
  const isLimited = useIsLimited();
  const remove = async (): Promise<Done> => {
    await send('DELETE', path);
    return { text: `Deleted queue ${name}`, next: '/queues' };
  };
  return (
    <>
      <Header title={name} parent="Queues">
        {resource.data && <Pause queue={resource.data} path={path} />}
        {resource.data && (
          <Action label="Delete" title="Delete queue" className="danger">
            <Form submit="Delete" confirm={name} onSubmit={remove}>
              <p>
                This deletes the progress and the configs of the queue. A worker that starts
                afterwards may process all records again.
              </p>
              <SideEffects effects={queueProgressEffects(resource.data.partitions)} />
            </Form>
          </Action>
        )}
      </Header>
      <Loaded resource={resource}>
        {(queue) => (
          <>
            <Holdups {...queue} />
            <PartialNotice />
            {deadLetterTopicOf(queue) === '' && <NoDeadLetters />}
            {!(isLimited && queue.partitions.length === 0) && <Backlog queue={queue} />}
            <KeySearch />
            <Jobs queue={name} />
            {queue.redrivable > 0 && <FailedRecords queue={name} />}
            {Boolean(deadLetterTopicOf(queue)) && <DeadLetters queue={name} />}
            <Partitions {...queue} />
            <Configs {...queue} />
          </>
        )}
      </Loaded>
    </>
  );
}

function isPaused({ configs }: HttpQueue): boolean {
  return configs.some(({ name, value }) => name === PAUSED && value === 'true');
}

function Pause({ queue, path }: { queue: HttpQueue; path: string }): ReactNode {
  const verb = isPaused(queue) ? 'Resume' : 'Pause';
  return (
    <Action label={verb} title={`${verb} queue`}>
      <PauseForm queue={queue} path={path} />
    </Action>
  );
}

/** Keeps its direction, so that a second attempt cannot undo the first. */
function PauseForm({ queue, path }: { queue: HttpQueue; path: string }): ReactNode {
  const [pauses] = useState(!isPaused(queue));
  const verb = pauses ? 'Pause' : 'Resume';
  const submit = async (): Promise<string> => {
    await send('PATCH', path, { configs: { [PAUSED]: pauses ? 'true' : null } });
    return `${verb}d queue ${queue.name}`;
  };
  return (
    <Form submit={verb} onSubmit={submit}>
      <p>
        {pauses
          ? 'Workers get no more jobs. Running jobs finish, and producers continue.'
          : 'Workers get jobs again.'}
      </p>
    </Form>
  );
}

function Holdups(queue: HttpQueue): ReactNode {
  return (
    <>
      {isPaused(queue) && <Notice tone="warning" title="This queue is paused." />}
      {queue.blockedKeys > 0 && (
        <Notice tone="warning" title={`Failed jobs hold up ${plural(queue.blockedKeys, 'key')}.`}>
          Redrive or discard them to continue.
        </Notice>
      )}
    </>
  );
}

/** undefined if the user may not see the configs. */
function deadLetterTopicOf({ configs }: HttpQueue): string | undefined {
  return configs.find(({ name }) => name === 'errors.deadletterqueue.topic.name')?.value;
}

function NoDeadLetters(): ReactNode {
  return (
    <Notice tone="info" title="Failed records are kept until retention deletes them.">
      To keep them for longer, run <code>walrus queue alter QUEUE --dead-letter-topic TOPIC</code>.
    </Notice>
  );
}

function Backlog({ queue }: { queue: HttpQueue }): ReactNode {
  const points = useHistory(queue, ({ backlog, locked }) =>
    backlog === null ? null : { backlog, locked },
  );
  return (
    <>
      <Stats
        values={{
          Backlog: whole(queue.backlog),
          'Oldest record': age(queue.backlog === 0 ? null : queue.oldestAgeMs),
          Locked: whole(queue.locked),
          Retrying: whole(queue.retrying),
          Waiting: whole(queue.waiting),
          // Those with a dead letter are listed below.
          ...((queue.redrivable > 0 || !deadLetterTopicOf(queue)) && {
            Failed: whole(queue.redrivable),
          }),
          'Ever failed': whole(queue.failed),
          ...(queue.awaitingDeadLetter > 0 && {
            'Dead letters to write': whole(queue.awaitingDeadLetter),
          }),
        }}
      />
      <Chart
        title="Backlog"
        points={points}
        format={compact}
        lines={{ Records: ({ backlog }) => backlog, Locked: ({ locked }) => locked }}
      />
    </>
  );
}

function Partitions({ partitions }: HttpQueue): ReactNode {
  return (
    <Card
      title="Partitions"
      aside={<small>Open a partition at its oldest unfinished record</small>}
    >
      <Table
        rows={partitions}
        keyOf={nameOf}
        empty={<None things="partitions">They appear when a worker starts.</None>}
        columns={[
          {
            title: 'Partition',
            value: nameOf,
            cell: (each) => (
              <a
                className="row"
                href={`#${topicPath(each.topic)}?partition=${each.partition}&from=${each.startOffset}`}
              >
                {nameOf(each)}
              </a>
            ),
          },
          { title: 'Start offset', number: (each) => each.startOffset },
          ...BACKLOG_COLUMNS,
        ]}
      />
    </Card>
  );
}

function Configs({ configs }: HttpQueue): ReactNode {
  return (
    <Card title="Configs">
      <Table
        rows={configs}
        keyOf={({ name }) => name}
        empty={<p className="muted">You may not see them.</p>}
        columns={[
          { title: 'Name', value: ({ name }) => name },
          { title: 'Value', value: ({ value }) => value },
          { title: 'Source', value: ({ isDefault }) => (isDefault ? 'default' : 'queue') },
        ]}
      />
    </Card>
  );
}
