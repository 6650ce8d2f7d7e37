/** ACLs. */
import { use, useState } from 'react';
import type { ReactNode } from 'react';
import {
  ANY,
  OPERATIONS,
  RESOURCES,
  readPattern,
  showHost,
  showPattern,
} from '../../base/access/access.ts';
import type { Acl } from '../../protocol/http/access.ts';
import { send } from '../lib/api.ts';
import { linkWith, usePlace } from '../lib/location.ts';
import { SessionContext } from '../lib/session.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';
import { Badge, Loaded, None } from '../ui/layout.tsx';
import { Filter, Table, useFilter } from '../ui/table.tsx';
import { SideEffects } from '../ui/sideEffects.tsx';
import { aclRemovalEffects } from '../../base/cluster/sideEffects.ts';

function textOf(acl: Acl): string {
  return `${acl.effect} ${acl.principal} ${acl.operation} on ${acl.resource} ${showPattern(acl)}${showHost(acl)}`;
}

/** Lists, adds and removes ACLs. */
export function AclsTab(): ReactNode {
  const passes = useFilter();
  const { user } = usePlace().query;
  const acceptsAcls = use(SessionContext)?.acceptsAcls === true;
  return (
    <Loaded resource={useResource<{ acls: Acl[] }>('/acls')}>
      {({ acls }) => (
        <>
          <div className="toolbar apart">
            <Filter label="Filter ACLs" />
            {acceptsAcls ? (
              <Action label="Add ACL" className="primary">
                <AddForm />
              </Action>
            ) : (
              <small>
                To add ACLs, start the nodes with <code>--access-control log</code>.
              </small>
            )}
          </div>
          {user !== undefined && (
            <p className="muted">
              Only the ACLs that name {user}. <a href={linkWith({ user: '' })}>Show all</a>
            </p>
          )}
          <Table
            rows={acls.filter(
              (acl) => passes(textOf(acl)) && acl.principal === (user ?? acl.principal),
            )}
            keyOf={textOf}
            empty={
              <None things="ACLs" isWhole>
                With access control on, whatever no ACL allows is denied.
              </None>
            }
            columns={[
              { title: 'User', value: (acl) => acl.principal },
              {
                title: 'Effect',
                value: (acl) => acl.effect,
                cell: ({ effect }) => (
                  <Badge tone={effect === 'allow' ? 'good' : 'critical'}>{effect}</Badge>
                ),
              },
              { title: 'Operation', value: (acl) => acl.operation },
              { title: 'Resource', value: (acl) => acl.resource },
              { title: 'Name', value: showPattern },
              { title: 'Host', value: (acl) => acl.host ?? ANY },
              { title: '', className: 'actions', cell: (acl) => <Remove {...acl} /> },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function Remove(acl: Acl): ReactNode {
  const remove = (): Promise<string> =>
    send('PATCH', '/acls', { remove: [acl] }).then(() => 'Removed the ACL');
  return (
    <Action label="Remove" title="Remove ACL" className="quiet danger">
      <Form submit="Remove" confirm={acl.principal} onSubmit={remove}>
        <code>{textOf(acl)}</code>
        <SideEffects effects={aclRemovalEffects([acl])} />
      </Form>
    </Action>
  );
}

function AddForm(): ReactNode {
  const [resource, setResource] = useState('topic');
  const add = async (values: Values): Promise<string> => {
    const pattern = readPattern(values('name').trim() || ANY);
    if (typeof pattern === 'string') throw new Error(pattern);
    const acl = {
      principal: values('principal').trim(),
      effect: values('effect'),
      operation: values('operation'),
      resource,
      ...pattern,
      ...(values('host') !== '' && { host: values('host') }),
    };
    await send('PATCH', '/acls', { add: [acl] });
    return 'Added the ACL';
  };
  return (
    <Form submit="Add" onSubmit={add}>
      <div className="pair">
        <Field
          label="User"
          name="principal"
          required
          placeholder="A name, Group:ISSUER:NAME or *"
        />
        <Field label="Effect" name="effect" options={['allow', 'deny']} />
        <Field label="Operation" name="operation" options={OPERATIONS} defaultValue="Read" />
        <Field
          label="Resource"
          options={RESOURCES}
          value={resource}
          onChange={({ target }) => setResource(target.value)}
        />
        {resource !== 'cluster' && (
          <Field
            label="Name"
            name="name"
            required
            pattern=".*\S.*"
            placeholder="orders, shop.* or *"
          />
        )}
        <Field label="Host" name="host" placeholder="Any, or an IP address or CIDR range" />
      </div>
    </Form>
  );
}
