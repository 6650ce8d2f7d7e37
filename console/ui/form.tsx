/** Forms that send a request, and show its failure in place. */
import { use, useId, useState } from 'react';
import type { InputHTMLAttributes, ReactNode } from 'react';
import { messageOf } from '../../base/errors.ts';
import { Store } from '../lib/store.ts';
import { CloseContext } from './dialog.tsx';
import { Notice } from './layout.tsx';

/** The last confirmation, which the shell shows for a moment. */
export const toast = new Store({ id: 0, text: '' });

/** Returns a field's text by its name; empty if there is no such field. */
export type Values = (name: string) => string;

/** Reads a form's fields. */
export function valuesOf(form: HTMLFormElement): Values {
  return (name) => (form.elements.namedItem(name) as HTMLInputElement | null)?.value ?? '';
}

interface FormProps {
  readonly submit: string;
  /** Resolves to a confirmation, which closes the dialog, or to null, which keeps it open. */
  readonly onSubmit: (values: Values) => Promise<string | null>;
  /** For a destructive action: the name that the user must type. */
  readonly confirm?: string | undefined;
  readonly children: ReactNode;
}

/** A form with its buttons. */
export function Form({ submit, onSubmit, confirm, children }: FormProps): ReactNode {
  const close = use(CloseContext);
  const [typed, setTyped] = useState('');
  const [{ isBusy, problem }, setState] = useState({ isBusy: false, problem: '' });
  const run = async (values: Values): Promise<void> => {
    setState({ isBusy: true, problem: '' });
    const text = await onSubmit(values);
    setState({ isBusy: false, problem: '' });
    if (text === null) return;
    toast.set({ id: toast.get().id + 1, text });
    close?.();
  };
  // An input cannot hold line breaks, which a group id may have.
  const name = confirm?.replace(/\p{Cc}/gu, '');
  return (
    <form
      className="form"
      onSubmit={(event) => {
        event.preventDefault();
        run(valuesOf(event.currentTarget)).catch((error: unknown) =>
          setState({ isBusy: false, problem: messageOf(error) }),
        );
      }}
    >
      {children}
      {name !== undefined && (
        <Field
          label={
            <>
              Type <code>{name}</code> to confirm
            </>
          }
          value={typed}
          onChange={({ target }) => setTyped(target.value)}
        />
      )}
      {problem !== '' && <Notice tone="critical" title={problem} />}
      <footer>
        {close !== null && (
          <button type="button" onClick={close}>
            Cancel
          </button>
        )}
        <button
          className={name === undefined ? 'primary' : 'primary danger'}
          disabled={isBusy || (name ?? typed) !== typed}
        >
          {submit}
        </button>
      </footer>
    </form>
  );
}

type FieldProps = InputHTMLAttributes<
  HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement
> & {
  readonly label: ReactNode;
  readonly hint?: string;
  /** Makes it a choice: values, each with its label if that differs. */
  readonly options?: readonly (string | readonly [string, string])[];
  /** Makes it a text area. */
  readonly rows?: number;
};

/** A labelled input. */
export function Field({ label, hint, options, ...rest }: FieldProps): ReactNode {
  const id = useId();
  const Input = rest.rows === undefined ? 'input' : 'textarea';
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {options === undefined ? (
        <Input id={id} autoComplete="off" spellCheck={false} {...rest} />
      ) : (
        <select id={id} {...rest}>
          {options
            .map((each) => (typeof each === 'string' ? [each, each] : each))
            .map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
        </select>
      )}
      {hint !== undefined && <small>{hint}</small>}
    </div>
  );
}

/** The number in a field; undefined if it is empty. */
export function numberIn(text: string): number | undefined {
  return text === '' ? undefined : Number(text);
}

/** Reads lines of `name=value`. */
export function pairsIn(text: string): [string, string][] {
  return text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => {
      const at = line.indexOf('=');
      if (at < 0) throw new Error(`"${line}" must be name=value`);
      return [line.slice(0, at).trim(), line.slice(at + 1)];
    });
}
