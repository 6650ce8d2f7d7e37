/** One consumer group. */
import type { ReactNode } from 'react';
import { redriveGroupEffect } from '../../base/cluster/sideEffects.ts';
import type { Group } from '../../protocol/http/groups.ts';
import { send, topicPath, withQuery } from '../lib/api.ts';
import { age, compact, rate, sum, whole } from '../lib/format.ts';
import { useHistory } from '../lib/history.tsx';
import { useIsLimited } from '../lib/session.ts';
import { useResource } from '../lib/useResource.ts';
import { Chart } from '../ui/chart.tsx';
import { Action } from '../ui/dialog.tsx';
import { Form } from '../ui/form.tsx';
import type { Done } from '../ui/form.tsx';
import { Card, Header, Loaded, None, Notice, PartialNotice, Stats } from '../ui/layout.tsx';
import { SideEffects } from '../ui/sideEffects.tsx';
import { Table } from '../ui/table.tsx';
import { lagCause, nameOf, ownersOf, trendOf } from './lagCause.ts';
import { ResetForm } from './resetForm.tsx';

/** Shows the lag and its cause, the offsets and the members. */
export function GroupPage({ name }: { name: string }): ReactNode {
  const path = withQuery('/groups/-', { group: name });
  const resource = useResource<Group>(path);
  const remove = async (): Promise<Done> => {
    await send('DELETE', path);
    return { text: `Deleted group ${name}`, next: '/groups' };
  };
  return (
    <>
      <Header title={name} parent="Groups">
        {resource.data && (
          <>
            <Action label="Delete" title="Delete group" className="danger">
              <Form submit="Delete" confirm={name} onSubmit={remove}>
                <p>
                  This permanently deletes the committed offsets of the group. A consumer that
                  starts afterwards skips or rereads records.
                </p>
                {resource.data.redrives !== undefined && (
                  <SideEffects effects={[redriveGroupEffect(resource.data.redrives)]} />
                )}
                {(resource.data.members?.length ?? 0) > 0 && (
                  <Notice tone="warning" title="The group has members.">
                    Stop its consumers before you delete it.
                  </Notice>
                )}
              </Form>
            </Action>
            <Action label="Reset offsets">
              <ResetForm {...resource.data} />
            </Action>
          </>
        )}
      </Header>
      <Loaded resource={resource}>
        {(group) => (
          <>
            <PartialNotice />
            {group.redrives === undefined ? (
              <Lag group={group} />
            ) : (
              <Redrives queue={group.redrives} />
            )}
            <Offsets {...group} />
            <Uncommitted {...group} />
            <Members {...group} />
          </>
        )}
      </Loaded>
    </>
  );
}

function Redrives({ queue }: { queue: string }): ReactNode {
  return (
    <Notice tone="info" title="This group needs no consumer.">
      It records which dead letters of queue{' '}
      <a href={`#/queues/${encodeURIComponent(queue)}`}>{queue}</a> have been redriven or discarded.
    </Notice>
  );
}

function Lag({ group }: { group: Group }): ReactNode {
  const points = useHistory(group, ({ lag, offsets, members }) =>
    lag === null
      ? null
      : { lag, committed: sum(offsets, ({ offset }) => offset), hasMembers: members?.length !== 0 },
  );
  const { tone, title, advice } = lagCause(group, points, useIsLimited());
  const trend = trendOf(points);
  const oldestMs = group.offsets.reduce((max, { behindMs }) => Math.max(max, behindMs ?? 0), 0);
  return (
    <>
      <Notice tone={tone} title={title}>
        {advice}
      </Notice>
      <Stats
        values={{
          Lag: whole(group.lag),
          'Oldest unread record': age(oldestMs || null),
          Members: whole(group.members?.length),
          Produced: rate(trend?.produced),
          Consumed: rate(trend?.consumed),
        }}
      />
      <Chart title="Lag" points={points} format={compact} lines={{ Records: ({ lag }) => lag }} />
    </>
  );
}

function Offsets(group: Group): ReactNode {
  const owners = ownersOf(group);
  return (
    <Card
      title="Committed offsets"
      aside={<small>Open a partition to see its unread records</small>}
    >
      <Table
        rows={group.offsets}
        keyOf={nameOf}
        empty={<None things="committed offsets" />}
        columns={[
          { title: 'Partition', value: nameOf, cell: (each) => linkTo(each, each.offset) },
          { title: 'Consumer', value: (each) => owners.get(nameOf(each)) ?? '–' },
          { title: 'Committed', number: (each) => each.offset },
          { title: 'High watermark', number: (each) => each.highWatermark },
          { title: 'Lag', number: (each) => each.lag },
          { title: 'Oldest unread', number: (each) => each.behindMs, format: age },
          { title: 'Unchanged for', number: (each) => each.unmovedMs, format: age },
        ]}
      />
    </Card>
  );
}

function Uncommitted(group: Group): ReactNode {
  const { uncommitted = [] } = group;
  if (uncommitted.length === 0) return null;
  const owners = ownersOf(group);
  return (
    <Card title="No committed offset">
      <Table
        rows={uncommitted}
        keyOf={nameOf}
        empty={null}
        columns={[
          { title: 'Partition', value: nameOf, cell: (each) => linkTo(each, 'earliest') },
          { title: 'Consumer', value: (each) => owners.get(nameOf(each)) ?? '–' },
          { title: 'Records', number: (each) => each.recordCount },
        ]}
      />
    </Card>
  );
}

function linkTo(name: Parameters<typeof nameOf>[0], from: number | 'earliest'): ReactNode {
  return (
    <a className="row" href={`#${topicPath(name.topic)}?partition=${name.partition}&from=${from}`}>
      {nameOf(name)}
    </a>
  );
}

function Members({ members }: Group): ReactNode {
  return (
    <Card title="Members">
      <Table
        rows={members ?? []}
        keyOf={({ memberId }) => memberId}
        empty={
          <p className="muted">
            {members === null ? 'The coordinator does not respond.' : 'No consumer has joined.'}
          </p>
        }
        columns={[
          { title: 'Client', value: (member) => member.clientName },
          { title: 'Address', value: (member) => member.address },
          { title: 'Member id', value: (member) => member.memberId },
          {
            title: 'Assignment',
            className: 'prose',
            value: ({ assignment }) => assignment.map(nameOf).join(', ') || 'None',
          },
        ]}
      />
    </Card>
  );
}
