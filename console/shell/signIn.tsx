/** Exchanges a password for a token. */
import type { ReactNode } from 'react';
import type { Session, Token } from '../../protocol/http/access.ts';
import { send, token } from '../lib/api.ts';
import { Field, Form } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';
import { Notice } from '../ui/layout.tsx';

async function signIn(values: Values): Promise<null> {
  token.set(
    (await send<Token>('POST', '/session', { user: values('user'), password: values('password') }))
      .token,
  );
  return null;
}

/** Offers no form where the password would cross the network unencrypted. */
export function SignIn({ session, onSkip }: { session: Session; onSkip: () => void }): ReactNode {
  return (
    <main className="sign-in card">
      <h1 className="brand">
        <img src="logo.svg" alt="" />
        Sign in to Walrus
      </h1>
      {session.acceptsPasswords ? (
        <Form submit="Sign in" onSubmit={signIn}>
          <Field label="User" name="user" autoComplete="username" required autoFocus />
          <Field
            label="Password"
            name="password"
            type="password"
            autoComplete="current-password"
            required
          />
        </Form>
      ) : (
        <Notice tone="warning" title="This connection is not encrypted.">
          To sign in, use HTTPS or <code>kubectl walrus console</code>.
        </Notice>
      )}
      <button className="quiet" onClick={onSkip}>
        Continue as anonymous
      </button>
    </main>
  );
}
