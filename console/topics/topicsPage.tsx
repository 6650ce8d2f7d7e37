/** The list of topics. */
import { use } from 'react';
import type { ReactNode } from 'react';
import type { Topics } from '../../protocol/http/topics.ts';
import { configValueOf } from '../lib/amounts.ts';
import { send, topicPath } from '../lib/api.ts';
import { byteRate, rate, size } from '../lib/format.ts';
import { useTraffic } from '../lib/history.tsx';
import { NO_RATES } from '../lib/rates.ts';
import type { Rates } from '../lib/rates.ts';
import { SessionContext } from '../lib/session.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form, numberIn, pairsIn } from '../ui/form.tsx';
import type { Done, Values } from '../ui/form.tsx';
import { Badge, Header, Loaded, None } from '../ui/layout.tsx';
import { Filter, Table, useFilter } from '../ui/table.tsx';
import { DeletedTopics, RestoreTopic } from './restores.tsx';

/** Lists, filters and creates topics. */
export function TopicsPage(): ReactNode {
  const { restoresTopics = false } = use(SessionContext) ?? {};
  return (
    <>
      <Header title="Topics">
        <Filter label="Filter topics" />
        {restoresTopics && <RestoreTopic label="Restore topic" />}
        <Action label="Create topic" className="primary">
          <Form submit="Create" onSubmit={create}>
            <Field
              label="Name"
              name="name"
              required
              hint="Letters, digits, dots, underscores and hyphens."
            />
            <div className="pair">
              <Field label="Partitions" name="partitions" type="number" min={1} defaultValue={1} />
              <Field
                label="Replication factor"
                name="replicationFactor"
                options={[['', 'Cluster default'], '1', '3', '5']}
              />
            </div>
            <Field
              label="Configs"
              name="configs"
              rows={3}
              placeholder={'retention.ms=7d\ncleanup.policy=compact'}
              hint="Optional. One name=value on each line. Times and sizes need a unit."
            />
          </Form>
        </Action>
      </Header>
      <Loaded resource={useResource<Topics>('/topics')}>
        {(data) => <TopicTable {...data} />}
      </Loaded>
      {restoresTopics && <DeletedTopics />}
    </>
  );
}

async function create(values: Values): Promise<Done> {
  const name = values('name').trim();
  await send('POST', '/topics', {
    name,
    partitions: numberIn(values('partitions')),
    replicationFactor: numberIn(values('replicationFactor')),
    configs: Object.fromEntries(
      pairsIn(values('configs')).map(([config, text]) => [config, configValueOf(config, text)]),
    ),
  });
  return { text: `Created topic ${name}`, next: topicPath(name) };
}

function TopicTable({ topics }: Topics): ReactNode {
  const { samples, sizes, remoteSizes } = useTraffic();
  const passes = useFilter();
  const latest = samples.at(-1);
  const ratesOf = (name: string): Rates | undefined =>
    latest && (latest.topics.get(name) ?? NO_RATES);
  return (
    <Table
      rows={topics.filter(({ name }) => passes(name))}
      keyOf={({ name }) => name}
      empty={
        <None things="topics">
          Create one here, or with <code>walrus topic create orders</code>.
        </None>
      }
      columns={[
        {
          title: 'Name',
          className: 'wide',
          value: ({ name }) => name,
          cell: ({ name, offlinePartitions }) => (
            <>
              <a className="row" href={`#${topicPath(name)}`}>
                {name}
              </a>{' '}
              {offlinePartitions > 0 && <Badge tone="critical">{offlinePartitions} offline</Badge>}
            </>
          ),
        },
        { title: 'Partitions', isMinor: true, number: (topic) => topic.partitionCount },
        { title: 'Replicas', isMinor: true, number: (topic) => topic.replicationFactor },
        ...Object.entries(
          remoteSizes.size === 0 ? { Size: sizes } : { Local: sizes, Remote: remoteSizes },
        ).map(([title, bytes]) => ({
          title,
          number: ({ name }: { name: string }) => bytes.get(name),
          format: size,
        })),
        { title: 'Records in', number: ({ name }) => ratesOf(name)?.recordsIn, format: rate },
        { title: 'Bytes in', number: ({ name }) => ratesOf(name)?.bytesIn, format: byteRate },
        { title: 'Bytes out', number: ({ name }) => ratesOf(name)?.bytesOut, format: byteRate },
      ]}
    />
  );
}
