/** Narrows a queue's jobs, failed records and dead letters to one key, which the URL holds. */
import type { ReactNode } from 'react';
import { withQuery } from '../lib/api.ts';
import type { Query } from '../lib/api.ts';
import { setQuery, usePlace } from '../lib/location.ts';
import { useResource } from '../lib/useResource.ts';
import type { Resource } from '../lib/useResource.ts';
import { Field, valuesOf } from '../ui/form.tsx';

export function KeySearch(): ReactNode {
  const { key = '' } = usePlace().query;
  return (
    <form
      key={key}
      className="controls"
      onSubmit={(event) => {
        event.preventDefault();
        setQuery({ key: valuesOf(event.currentTarget)('key') });
      }}
    >
      <Field label="Job key" name="key" type="search" placeholder="All keys" defaultValue={key} />
      <button>Find</button>
    </form>
  );
}

/** A search reads records, so it is repeated only after a change, and not polled. */
export function useByKey<Data>(
  path: string,
  query: Query,
): Resource<Data> & { key?: string | undefined } {
  const { key } = usePlace().query;
  return { ...useResource<Data>(withQuery(path, { ...query, key }), key === undefined), key };
}
