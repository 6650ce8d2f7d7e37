/** Storage quotas. */
import type { ReactNode } from 'react';
import type { StorageQuotas } from '../../protocol/http/access.ts';
import { amountText, readAmount } from '../lib/amounts.ts';
import { get, send } from '../lib/api.ts';
import { percent, size } from '../lib/format.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';
import { Loaded, None } from '../ui/layout.tsx';
import { Filter, Table, useFilter } from '../ui/table.tsx';

type Quota = StorageQuotas['quotas'][number];

/** Lists storage quotas with their usage, and sets them. */
export function StorageTab(): ReactNode {
  const passes = useFilter();
  return (
    <Loaded resource={useResource<StorageQuotas>('/storage-quotas')}>
      {({ quotas }) => (
        <>
          <div className="toolbar apart">
            <Filter label="Filter storage quotas" />
            <Action label="Set storage quota" className="primary">
              <StorageForm />
            </Action>
          </div>
          <Table
            rows={quotas.filter(({ prefix }) => passes(prefix))}
            keyOf={({ prefix }) => prefix}
            empty={
              <None things="storage quotas" isWhole>
                A storage quota limits the disk space of the topics with a prefix.
              </None>
            }
            columns={[
              { title: 'Topic prefix', value: ({ prefix }) => prefix },
              { title: 'Limit', number: ({ limitBytes }) => limitBytes, format: size },
              { title: 'Used by all replicas', number: ({ usedBytes }) => usedBytes, format: size },
              {
                title: 'Share',
                number: ({ usedBytes, limitBytes }) => Math.floor((100 * usedBytes) / limitBytes),
                format: percent,
                isMinor: true,
              },
              { title: 'Writes', value: ({ isFull }) => (isFull ? 'Rejected' : 'Accepted') },
              {
                title: '',
                className: 'actions',
                cell: (quota) => (
                  <>
                    <Action label="Edit" title={`Edit quota of ${quota.prefix}`} className="quiet">
                      <StorageForm {...quota} />
                    </Action>
                    <Remove {...quota} />
                  </>
                ),
              },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function Remove({ prefix }: Quota): ReactNode {
  const remove = async (): Promise<string> => {
    await send('PATCH', '/storage-quotas', { prefix, limitBytes: null });
    return 'Removed the storage quota';
  };
  return (
    <Action label="Remove" title={`Remove quota of ${prefix}`} className="quiet danger">
      <Form submit="Remove" onSubmit={remove}>
        <p>These topics may then fill the disks.</p>
      </Form>
    </Action>
  );
}

function StorageForm({ prefix, limitBytes }: Partial<Quota>): ReactNode {
  const save = async (values: Values): Promise<string> => {
    const typed = values('prefix').trim().replace(/\*$/, '');
    if (prefix === undefined) {
      const { quotas } = await get<StorageQuotas>('/storage-quotas');
      const taken = quotas.find((each) => each.prefix === typed);
      if (taken !== undefined)
        throw new Error(`${typed} already has a quota of ${size(taken.limitBytes)}: edit that one`);
    }
    await send('PATCH', '/storage-quotas', {
      prefix: prefix ?? typed,
      limitBytes: readAmount('The limit', values('limitBytes'), 'bytes'),
    });
    return 'Saved the storage quota';
  };
  return (
    <Form submit="Save" onSubmit={save}>
      {prefix === undefined && (
        <Field label="Topic prefix" name="prefix" required placeholder="shop." />
      )}
      <Field
        label="Limit for all replicas"
        name="limitBytes"
        required
        placeholder="100 GiB"
        defaultValue={amountText(limitBytes, 'bytes')}
      />
    </Form>
  );
}
