/** Users with passwords. */
import { use } from 'react';
import type { ReactNode } from 'react';
import type { Users } from '../../protocol/http/access.ts';
import { send, withQuery } from '../lib/api.ts';
import { SessionContext } from '../lib/session.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';
import { Empty, Loaded, Notice } from '../ui/layout.tsx';
import { Filter, Table, useFilter } from '../ui/table.tsx';

/** Lists, creates and deletes users, and sets their passwords. */
export function UsersTab(): ReactNode {
  const passes = useFilter();
  return (
    <Loaded resource={useResource<Users>('/users')}>
      {({ users }) => (
        <>
          <div className="toolbar apart">
            <Filter label="Filter users" />
            <Action label="Create user" className="primary">
              <PasswordForm taken={users} />
            </Action>
          </div>
          <Table
            rows={users.filter(({ name }) => passes(name))}
            keyOf={({ name }) => name}
            empty={
              <Empty title="No users">
                Clients without a password or certificate are the user anonymous.
              </Empty>
            }
            columns={[
              {
                title: 'Name',
                value: ({ name }) => name,
                cell: ({ name }) => (
                  <a href={withQuery('#/access/acls', { filter: name })}>{name}</a>
                ),
              },
              { title: 'Mechanisms', value: ({ mechanisms }) => mechanisms.join(', ') },
              { title: '', className: 'actions', cell: ({ name }) => <UserActions user={name} /> },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function UserActions({ user }: { user: string }): ReactNode {
  const remove = (): Promise<string> =>
    send('DELETE', withQuery('/users/-', { user })).then(() => `Deleted user ${user}`);
  return (
    <>
      <Action label="Set password" title={`Set password of ${user}`} className="quiet">
        <PasswordForm name={user} taken={[]} />
      </Action>
      <Action label="Delete" title={`Delete user ${user}`} className="quiet danger">
        <Form submit="Delete" confirm={user} onSubmit={remove}>
          <p>Clients of this user lose their access at once.</p>
        </Form>
      </Action>
    </>
  );
}

function PasswordForm({ name, taken }: { name?: string; taken: Users['users'] }): ReactNode {
  if (use(SessionContext)?.acceptsPasswords !== true)
    return <Notice tone="warning" title="Setting a password needs HTTPS." />;
  const save = async (values: Values): Promise<string> => {
    const user = name ?? values('user');
    if (taken.some((each) => each.name === user)) throw new Error(`User ${user} already exists`);
    await send('PUT', withQuery('/users/-', { user }), { password: values('password') });
    return `Saved user ${user}`;
  };
  return (
    <Form submit="Save" confirm={name} onSubmit={save}>
      {name === undefined && <Field label="Name" name="user" required />}
      <Field
        label="Password"
        name="password"
        type="password"
        autoComplete="new-password"
        required
      />
    </Form>
  );
}
