/** Produces a test record. */
import type { ReactNode } from 'react';
import type { NewData, Produced } from '../../protocol/http/records.ts';
import type { Topic } from '../../protocol/http/topics.ts';
import { send, topicPath } from '../lib/api.ts';
import { whole } from '../lib/format.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form, numberIn, pairsIn } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';

function valueIn(values: Values): NewData {
  if (values('format') === 'Tombstone') return null;
  return values('format') === 'Base64'
    ? { base64: values('value').replace(/\s/g, '') }
    : values('value');
}

/** The button and its dialog. */
export function Produce({ name, partitions }: Topic): ReactNode {
  const produce = async (values: Values): Promise<string> => {
    const {
      results: [stored],
    } = await send<Produced>('POST', `${topicPath(name)}/records`, {
      key: values('key') || null,
      value: valueIn(values),
      headers: pairsIn(values('headers')).map(([key, value]) => ({ key, value })),
      partition: numberIn(values('partition')),
    });
    return `Stored at offset ${whole(stored?.offset)} of partition ${whole(stored?.partition)}`;
  };
  return (
    <Action label="Produce record" className="primary">
      <Form submit="Produce" onSubmit={produce}>
        <Field label="Key" name="key" placeholder="None" />
        <Field label="Value" name="value" rows={6} />
        <div className="pair">
          <Field label="Format" name="format" options={['Text or JSON', 'Base64', 'Tombstone']} />
          <Field
            label="Partition"
            name="partition"
            options={[['', 'By key'], ...partitions.map(({ partition }) => String(partition))]}
          />
        </div>
        <Field
          label="Headers"
          name="headers"
          rows={2}
          hint="Optional. One name=value on each line."
        />
      </Form>
    </Action>
  );
}
