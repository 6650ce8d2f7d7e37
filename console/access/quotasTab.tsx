/** Quotas. */
import type { ReactNode } from 'react';
import { UNLIMITED } from '../../base/configs/namedNumbers.ts';
import { NO_USER, showEntity } from '../../base/access/quotaEntities.ts';
import { USER_QUOTAS } from '../../base/access/quotas.ts';
import type { Quotas } from '../../protocol/http/access.ts';
import { amountText, readAmount } from '../lib/amounts.ts';
import { get, send, withQuery } from '../lib/api.ts';
import { byteRate, whole } from '../lib/format.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';
import { Loaded, None } from '../ui/layout.tsx';
import { Filter, Table, useFilter } from '../ui/table.tsx';
import type { Column } from '../ui/table.tsx';

type Quota = Quotas['quotas'][number] & { readonly clientId?: string };

function nameOf({ user, clientId }: Quota): string {
  return showEntity({ principal: user, clientId });
}

const LIMITS = [
  { name: 'produceBytesPerSecond', title: 'Produce', example: '10 MiB', format: byteRate },
  { name: 'consumeBytesPerSecond', title: 'Consume', example: '10 MiB', format: byteRate },
  { name: 'requestsPerSecond', title: 'Requests', example: '1000', format: perSecond },
  { name: 'connections', title: 'Connections', example: '50', format: whole },
] as const;

function perSecond(count: number | null | undefined): string {
  return count === undefined ? whole(count) : `${whole(count)}/s`;
}

/** Lists and sets quotas. */
export function QuotasTab(): ReactNode {
  const passes = useFilter();
  return (
    <Loaded resource={useResource<Quotas>('/quotas')}>
      {({ quotas, clientQuotas = [] }) => (
        <>
          <div className="toolbar apart">
            <Filter label="Filter quotas" />
            <Action label="Set quota" className="primary">
              <QuotaForm />
            </Action>
          </div>
          <Table
            rows={[
              ...quotas,
              ...clientQuotas.map((each) => ({ ...each, user: each.user ?? NO_USER })),
            ].filter((each) => passes(nameOf(each)))}
            keyOf={nameOf}
            empty={
              <None things="quotas" isWhole>
                A quota throttles a user on each node.
              </None>
            }
            columns={[
              { title: 'User', value: ({ user }) => (user === '*' ? '* (default)' : user) },
              { title: 'Client id', value: ({ clientId = '' }: Quota) => clientId },
              ...LIMITS.map(({ name, title, format }): Column<Quota> => ({
                title,
                number: ({ limits }) => limits[name],
                format: (value) => (value === UNLIMITED ? 'unlimited' : format(value)),
              })),
              {
                title: '',
                className: 'actions',
                cell: (quota) => (
                  <>
                    <Action label="Edit" title={`Edit quota of ${nameOf(quota)}`} className="quiet">
                      <QuotaForm {...quota} />
                    </Action>
                    <RemoveQuota {...quota} />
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

/** @param limits - null removes one. */
async function change(user: string, clientId: string, limits: object): Promise<void> {
  if (clientId === '') await send('PATCH', withQuery('/quotas/-', { user }), limits);
  else
    await send('PATCH', '/client-quotas', { ...(user !== NO_USER && { user }), clientId, limits });
}

function RemoveQuota(quota: Quota): ReactNode {
  const remove = async (): Promise<string> => {
    const limits = Object.fromEntries(Object.keys(quota.limits).map((name) => [name, null]));
    await change(quota.user, quota.clientId ?? '', limits);
    return 'Removed the quota';
  };
  return (
    <Action label="Remove" title={`Remove quota of ${nameOf(quota)}`} className="quiet danger">
      <Form submit="Remove" onSubmit={remove}>
        <p>The defaults then apply, if there are any.</p>
      </Form>
    </Action>
  );
}

/** A new quota must not silently replace limits that the form does not show. */
async function checkNew(user: string, clientId: string): Promise<void> {
  const { quotas, clientQuotas = [] } = await get<Quotas>('/quotas');
  const all: readonly Quota[] = [
    ...quotas,
    ...clientQuotas.map((each) => ({ ...each, user: each.user ?? NO_USER })),
  ];
  const taken = all.find((each) => each.user === user && (each.clientId ?? '') === clientId);
  if (taken !== undefined) throw new Error(`${nameOf(taken)} already has a quota: edit that one`);
}

function QuotaForm({ user, clientId = '', limits = {} }: Partial<Quota>): ReactNode {
  const save = async (values: Values): Promise<string> => {
    const name = user ?? (values('user').trim() || NO_USER);
    const id = user === undefined ? values('clientId').trim() : clientId;
    if (name === NO_USER && id === '') throw new Error('Enter a user, a client id, or both');
    const given = LIMITS.filter((each) => values(each.name).trim() !== '');
    if (given.length === 0) throw new Error('Enter at least one limit');
    if (user === undefined) await checkNew(name, id);
    await change(name, id, {
      ...Object.fromEntries(
        LIMITS.flatMap((each) => (each.name in limits ? [[each.name, null]] : [])),
      ),
      ...Object.fromEntries(
        given.map((each) => [
          each.name,
          readAmount(each.title, values(each.name), USER_QUOTAS[each.name].unit),
        ]),
      ),
    });
    return 'Saved the quota';
  };
  return (
    <Form submit="Save" onSubmit={save}>
      {user === undefined && (
        <div className="pair">
          <Field label="User" name="user" placeholder="A name, or * for the default" />
          <Field label="Client id" name="clientId" placeholder="Any" />
        </div>
      )}
      <div className="pair">
        {LIMITS.map(({ name, title, example }) => (
          <Field
            key={name}
            label={name === 'connections' ? title : `${title} per second`}
            name={name}
            placeholder={`${example}, or unlimited`}
            defaultValue={amountText(limits[name], USER_QUOTAS[name].unit)}
          />
        ))}
      </div>
    </Form>
  );
}
