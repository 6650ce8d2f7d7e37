/** Produces a test record. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import type { NewData, Produced, TopicSchemas } from '../../protocol/http/records.ts';
import type { Topic } from '../../protocol/http/topics.ts';
import { withSchemaId } from '../../schemas/records/wireFormat.ts';
import { get, send, topicPath } from '../lib/api.ts';
import { whole } from '../lib/format.ts';
import { useResource } from '../lib/useResource.ts';
import { TYPE_NAMES } from '../schemas/names.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form, numberIn, pairsIn } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';
import { Notice } from '../ui/layout.tsx';
import { inWorker } from './inWorker.ts';

type Schema = NonNullable<TopicSchemas['key']>;

const NO_SCHEMAS: TopicSchemas = { key: null, value: null };

function labelOf({ id, schema }: Schema): string {
  return `JSON, encoded with ${TYPE_NAMES[schema.type]} schema ${id}`;
}

/** As `walrus produce --encode` does. */
async function encoded(part: string, json: string, { id, schema }: Schema): Promise<NewData> {
  const [{ payload, problem = '' } = {}] = await inWorker({ schema, json });
  if (payload === undefined)
    throw new Error(`Cannot encode the ${part} with schema ${id}: ${problem}`);
  const bytes = Array.from(withSchemaId(id, payload), (byte) => String.fromCharCode(byte));
  return { base64: btoa(bytes.join('')) };
}

async function valueIn(values: Values, schema: Schema | null): Promise<NewData> {
  const format = values('format');
  if (format === 'Tombstone') return null;
  if (format === 'Base64') return { base64: values('value').replace(/\s/g, '') };
  return schema === null ? values('value') : await encoded('value', values('value'), schema);
}

/** The button and its dialog. */
export function Produce(topic: Topic): ReactNode {
  return (
    <Action label="Produce record" className="primary">
      <ProduceForm {...topic} />
    </Action>
  );
}

/** The registry is asked again when the record is submitted, since a schema may be new by then. */
async function produce(topic: string, values: Values): Promise<string> {
  const key = values('key') || null;
  const format = values('format');
  const needsSchemas = format === 'Usual' || (format !== 'Plain' && key !== null);
  const schemas = needsSchemas
    ? await get<TopicSchemas>(`${topicPath(topic)}/schemas`)
    : NO_SCHEMAS;
  const {
    results: [stored],
  } = await send<Produced>('POST', `${topicPath(topic)}/records`, {
    key: key === null || schemas.key === null ? key : await encoded('key', key, schemas.key),
    value: await valueIn(values, schemas.value),
    headers: pairsIn(values('headers')).map(([name, value]) => ({ key: name, value })),
    partition: numberIn(values('partition')),
  });
  return `Stored at offset ${whole(stored?.offset)} of partition ${whole(stored?.partition)}`;
}

function ProduceForm(topic: Topic): ReactNode {
  const { data: schemas = NO_SCHEMAS, error } = useResource<TopicSchemas>(
    `${topicPath(topic.name)}/schemas`,
  );
  // The choice must not vanish under the user when the registry returns.
  const [offersPlain, setOffersPlain] = useState(false);
  if (error !== undefined && !offersPlain) setOffersPlain(true);
  const usual = schemas.value === null ? 'Text or JSON' : labelOf(schemas.value);
  const plain = offersPlain ? [['Plain', 'Text, without any schema'] as const] : [];
  return (
    <Form submit="Produce" onSubmit={(values) => produce(topic.name, values)}>
      {error !== undefined && (
        <Notice tone="warning" title={`${error.message.replace(/\.$/, '')}.`}>
          If the topic has no schema, choose the format “Text, without any schema”.
        </Notice>
      )}
      <Field
        label="Key"
        name="key"
        placeholder="None"
        {...(schemas.key && { hint: `${labelOf(schemas.key)}.` })}
      />
      <Field label="Value" name="value" rows={6} />
      <div className="pair">
        <Field
          label="Format"
          name="format"
          options={[['Usual', usual], ...plain, 'Base64', 'Tombstone']}
        />
        <Field
          label="Partition"
          name="partition"
          options={[['', 'By key'], ...topic.partitions.map(({ partition }) => String(partition))]}
        />
      </div>
      <Field
        label="Headers"
        name="headers"
        rows={2}
        hint="Optional. One name=value on each line."
      />
    </Form>
  );
}
