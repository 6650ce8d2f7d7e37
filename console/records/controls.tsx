/** The form above the list of records. */
import { use, useState } from 'react';
import type { ReactNode } from 'react';
import type { Topic } from '../../protocol/http/topics.ts';
import { setQuery, usePlace } from '../lib/location.ts';
import { SessionContext } from '../lib/session.ts';
import { Field, valuesOf } from '../ui/form.tsx';
import { PositionField, positionIn } from '../ui/positionField.tsx';

interface ControlsProps {
  readonly topic: Topic;
  /** Each request gets new controls. The user may want to continue typing in this one. */
  readonly focused: string;
  readonly onRun: () => void;
}

/** Writes the request into the URL. */
export function Controls({ topic, focused, onRun }: ControlsProps): ReactNode {
  const { search = '', where = '', from = '', live } = usePlace().query;
  const [text, setText] = useState(search);
  const [filter, setFilter] = useState(where);
  const isSearch = text !== '' || filter.trim() !== '';
  const run = (form: HTMLFormElement | null, isLive: boolean): void => {
    if (form?.reportValidity() !== true) return;
    const values = valuesOf(form);
    setQuery({
      search: text,
      where: filter.trim(),
      before: '',
      in: values('in'),
      raw: values('raw'),
      matchCase: values('matchCase'),
      partition: values('partition'),
      from: positionIn(values),
      live: isLive ? 'true' : '',
    });
    onRun();
  };
  const isLive = live !== undefined;
  return (
    <form
      className="controls"
      onSubmit={(event) => {
        event.preventDefault();
        run(event.currentTarget, isLive);
      }}
    >
      <Field
        label="Contains"
        type="search"
        placeholder="Text in a key, value or header"
        name="search"
        autoFocus={focused === 'search'}
        maxLength={250}
        value={text}
        onChange={({ target }) => setText(target.value)}
      />
      <Where value={filter} hasFocus={focused === 'where'} onChange={setFilter} />
      <Filters topic={topic} />
      {!isLive && (
        <PositionField
          label="From"
          initial={from}
          named={[
            ['', isSearch ? 'Whole topic' : 'The newest'],
            ['earliest', 'The oldest'],
          ]}
        />
      )}
      <button>{isSearch ? 'Search' : 'Load'}</button>
      <button
        type="button"
        aria-pressed={isLive}
        onClick={({ currentTarget }) => run(currentTarget.form, !isLive)}
      >
        Live tail
      </button>
    </form>
  );
}

function Filters({ topic }: { topic: Topic }): ReactNode {
  const { partition, in: part, matchCase, raw } = usePlace().query;
  return (
    <>
      <Field
        label="Case"
        name="matchCase"
        defaultValue={matchCase}
        options={[
          ['', 'Any'],
          ['true', 'Exact'],
        ]}
      />
      <Field
        label="In"
        name="in"
        defaultValue={part}
        options={[
          ['', 'Anything'],
          ['key', 'Keys'],
          ['value', 'Values'],
          ['headers', 'Headers'],
        ]}
      />
      {use(SessionContext)?.hasSchemaRegistry === true && (
        <Field
          label="Schemas"
          name="raw"
          defaultValue={raw}
          options={[
            ['', 'Decode'],
            ['true', 'Skip'],
          ]}
        />
      )}
      <Field
        label="Partition"
        name="partition"
        defaultValue={partition}
        options={[['', 'All'], ...topic.partitions.map((each) => String(each.partition))]}
      />
    </>
  );
}

function Where({
  value,
  hasFocus,
  onChange,
}: {
  value: string;
  hasFocus: boolean;
  onChange: (value: string) => void;
}): ReactNode {
  return (
    <Field
      label="Where"
      name="where"
      placeholder="total > 100 and customer.name ~ müller"
      autoFocus={hasFocus}
      maxLength={1000}
      value={value}
      onChange={({ target }) => onChange(target.value)}
    />
  );
}
