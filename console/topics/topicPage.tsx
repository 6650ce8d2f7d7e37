/** One topic, with a tab for each aspect. */
import { Fragment } from 'react';
import type { ComponentType, ReactNode } from 'react';
import type { Topic } from '../../protocol/http/topics.ts';
import { get, send, topicPath } from '../lib/api.ts';
import { byteRate, rate, size, sum, whole } from '../lib/format.ts';
import { useTraffic } from '../lib/history.tsx';
import { usePlace } from '../lib/location.ts';
import { NO_RATES } from '../lib/rates.ts';
import type { Rates, Sample } from '../lib/rates.ts';
import { useResource } from '../lib/useResource.ts';
import { MirrorNotice } from '../mirrors/mirrorNotice.tsx';
import { Produce } from '../records/produce.tsx';
import { RecordsTab } from '../records/recordsTab.tsx';
import { Chart } from '../ui/chart.tsx';
import { Action } from '../ui/dialog.tsx';
import { Field, Form } from '../ui/form.tsx';
import type { Done, Values } from '../ui/form.tsx';
import { Badge, Header, Loaded, Stats, Tabs } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';
import { ConfigsTab } from './configsTab.tsx';
import { AffectedConsumers, ConsumersTab } from './consumersTab.tsx';
import { SegmentsTab } from './segmentsTab.tsx';

const TABS: Readonly<Record<string, ComponentType<Topic>>> = {
  Records: RecordsTab,
  Consumers: ConsumersTab,
  Partitions: PartitionsTab,
  Segments: SegmentsTab,
  Configs: ConfigsTab,
};

/** Offers only the actions that the ACLs allow. */
export function TopicPage({ name }: { name: string }): ReactNode {
  const resource = useResource<Topic>(topicPath(name));
  const [, , tab = 'records'] = usePlace().parts;
  const Tab =
    Object.entries(TABS).find(([title]) => title.toLowerCase() === tab)?.[1] ?? RecordsTab;
  const { data } = resource;
  // A topic that is created again is another one, and must not inherit rows or open dialogs.
  return (
    <Fragment key={data?.createdAtMs}>
      <Header title={name} parent="Topics">
        {data?.operations.includes('Delete') && <Delete {...data} />}
        {data?.operations.includes('Alter') && <Edit {...data} />}
        {data?.operations.includes('Write') && <Produce {...data} />}
      </Header>
      <Loaded resource={resource}>
        {(topic) => (
          <>
            <MirrorNotice topic={name} />
            <Figures {...topic} />
            <Tabs base={topicPath(name)} names={Object.keys(TABS)} current={tab} />
            <Tab {...topic} />
          </>
        )}
      </Loaded>
    </Fragment>
  );
}

function spanOf({ offsetCount }: Topic['partitions'][number]): number | null {
  return offsetCount;
}

function Figures({ name, partitions, replicationFactor }: Topic): ReactNode {
  const { samples, sizes, remoteSizes } = useTraffic();
  const latest = samples.at(-1);
  const rates = latest && (latest.topics.get(name) ?? NO_RATES);
  const isKnown = partitions.every(({ highWatermark }) => highWatermark !== null);
  return (
    <Stats
      values={{
        'Records (by offsets)': whole(isKnown ? sum(partitions, spanOf) : null),
        ...(remoteSizes.has(name)
          ? { Local: size(sizes.get(name)), Remote: size(remoteSizes.get(name)) }
          : { Size: size(sizes.get(name)) }),
        Partitions: whole(partitions.length),
        'Replication factor': whole(replicationFactor),
        'Bytes in': byteRate(rates?.bytesIn),
        'Bytes out': byteRate(rates?.bytesOut),
      }}
    />
  );
}

function PartitionsTab({ name, partitions }: Topic): ReactNode {
  const { samples } = useTraffic();
  const line = (counter: keyof Rates) => (sample: Sample) =>
    sample.topics.get(name)?.[counter] ?? 0;
  return (
    <>
      <div className="columns">
        <Chart
          title="Throughput"
          points={samples}
          format={byteRate}
          lines={{ In: line('bytesIn'), Out: line('bytesOut') }}
        />
        <Chart
          title="Records"
          points={samples}
          format={rate}
          lines={{ In: line('recordsIn'), Out: line('recordsOut') }}
        />
      </div>
      <Table
        rows={partitions}
        keyOf={({ partition }) => partition}
        columns={[
          {
            title: 'Partition',
            value: ({ partition }) => partition,
            cell: ({ partition }) => (
              <a className="row" href={`#${topicPath(name)}?partition=${partition}`}>
                Partition {partition}
              </a>
            ),
          },
          {
            title: 'Leader',
            cell: ({ leader, highWatermark }) =>
              leader === null || highWatermark === null ? (
                <Badge tone="critical">offline</Badge>
              ) : (
                `Node ${leader}`
              ),
          },
          {
            title: 'Replicas on nodes',
            cell: ({ replicas }) => replicas.toSorted((a, b) => a - b).join(', '),
          },
          { title: 'Log start offset', number: (each) => each.logStartOffset },
          { title: 'High watermark', number: (each) => each.highWatermark },
          { title: 'Records', number: spanOf },
        ]}
      />
    </>
  );
}

function Edit({ name, partitions, replicationFactor }: Topic): ReactNode {
  const save = async (values: Values): Promise<string> => {
    const changed = (field: string, now: number): number | undefined =>
      Number(values(field)) === now ? undefined : Number(values(field));
    const present = await get<Topic>(topicPath(name));
    const changes = {
      partitions: changed('partitions', present.partitions.length),
      replicationFactor: changed('replicationFactor', present.replicationFactor),
    };
    if ((changes.partitions ?? changes.replicationFactor) === undefined)
      return 'Nothing was changed';
    await send('PATCH', topicPath(name), { ...changes, force: values('force') === 'yes' });
    return `Changed topic ${name}`;
  };
  return (
    <Action label="Edit" title="Edit topic">
      <Form submit="Save" onSubmit={save} confirm={name}>
        <Field
          label="Partitions"
          name="partitions"
          type="number"
          required
          min={partitions.length}
          defaultValue={partitions.length}
          hint="Partitions cannot be removed. Adding some changes where keys go."
        />
        <Field
          label="Force"
          name="force"
          options={[
            ['no', 'No'],
            ['yes', 'Yes'],
          ]}
          hint="Adds partitions even if deleted keys would come back, or cancelled jobs would run."
        />
        <Field
          label="Replication factor"
          name="replicationFactor"
          type="number"
          required
          min={1}
          max={5}
          defaultValue={replicationFactor}
          hint="Replicas are copied or deleted in the background."
        />
      </Form>
    </Action>
  );
}

function Delete({ name }: Topic): ReactNode {
  const remove = async (): Promise<Done> => {
    await send('DELETE', topicPath(name));
    return { text: `Deleted topic ${name}`, next: '/topics' };
  };
  return (
    <Action label="Delete" title="Delete topic" className="danger">
      <Form submit="Delete" confirm={name} onSubmit={remove}>
        <p>This deletes the topic and all its records. Only a backup can bring them back.</p>
        <AffectedConsumers topic={name} />
      </Form>
    </Action>
  );
}
