/** Browses, searches and tails a topic. The URL holds the whole request. */
import { useEffect, useMemo, useState } from 'react';
import type { ReactNode } from 'react';
import type { Data, HttpRecord } from '../../protocol/http/records.ts';
import type { Topic } from '../../protocol/http/topics.ts';
import { changeCount } from '../lib/api.ts';
import { plural, size, time, whole } from '../lib/format.ts';
import { linkWith, setQuery, usePlace } from '../lib/location.ts';
import { useStore } from '../lib/store.ts';
import { Field, valuesOf } from '../ui/form.tsx';
import { Badge, Empty, Problem, StaleNotice } from '../ui/layout.tsx';
import { PositionField, positionIn } from '../ui/positionField.tsx';
import { Table } from '../ui/table.tsx';
import { DownloadButton } from './download.tsx';
import { RecordDialog } from './recordDialog.tsx';
import { KEPT_COUNT_MAX, Scan } from './scan.ts';
import { useDecoded } from './useDecoded.ts';
import { bytesOf, hexOf } from './views.ts';

const NEWEST_COUNT_MAX = 50;
const PREVIEW_LENGTH = 200;
/** How much text comes before a match that would otherwise be out of sight. */
const CONTEXT_LENGTH = 30;

function scanOf(
  { name, partitions }: Topic,
  {
    search = '',
    from = '',
    partition,
    in: part,
    matchCase,
    live,
  }: Readonly<Record<string, string | undefined>>,
): Scan {
  const query = { search, partition, in: part, ignoreCase: String(matchCase !== 'true') };
  if (live !== undefined) return new Scan(name, 'tail', query);
  if (from !== '' || search !== '') return new Scan(name, 'forward', { ...query, from });
  const each = Math.ceil(KEPT_COUNT_MAX / 2 / (partition === undefined ? partitions.length : 1));
  return new Scan(name, 'newest', { ...query, from: -Math.min(each, NEWEST_COUNT_MAX) });
}

/** Without a start, it shows the newest records, or searches all of them. */
export function RecordsTab(topic: Topic): ReactNode {
  const { record, ...query } = usePlace().query;
  const [runCount, setRunCount] = useState(0);
  const [wasTyping, setWasTyping] = useState(false);
  const changes = useStore(changeCount);
  const request = JSON.stringify(query);
  // A tail shows a record that is produced here without starting over.
  const scan = useMemo(() => scanOf(topic, query), [request, runCount, 'live' in query || changes]);
  useEffect(() => {
    scan.start();
    return () => scan.stop();
  }, [scan]);
  return (
    <>
      <Controls
        key={request}
        topic={topic}
        hasFocus={wasTyping}
        onRun={() => {
          setWasTyping(document.activeElement?.matches('[type=search]') === true);
          setRunCount(runCount + 1);
        }}
      />
      <Results
        key={`${request}${runCount}`}
        topic={topic.name}
        scan={scan}
        search={query['search'] ?? ''}
      />
      {record !== undefined && (
        <RecordDialog topic={topic.name} id={record} onClose={() => setQuery({ record: '' })} />
      )}
    </>
  );
}

interface ControlsProps {
  readonly topic: Topic;
  /** Each request gets new controls, in which the user may want to continue typing. */
  readonly hasFocus: boolean;
  readonly onRun: () => void;
}

function Controls({ topic, hasFocus, onRun }: ControlsProps): ReactNode {
  const { search = '', from = '', live } = usePlace().query;
  const [text, setText] = useState(search);
  const run = (form: HTMLFormElement | null, isLive: boolean): void => {
    if (form?.reportValidity() !== true) return;
    const values = valuesOf(form);
    setQuery({
      search: text,
      in: values('in'),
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
        autoFocus={hasFocus}
        maxLength={250}
        value={text}
        onChange={({ target }) => setText(target.value)}
      />
      <Filters topic={topic} />
      {!isLive && (
        <PositionField
          label="From"
          initial={from}
          named={[
            ['', text === '' ? 'The newest' : 'Whole topic'],
            ['earliest', 'The oldest'],
          ]}
        />
      )}
      <button>{text === '' ? 'Load' : 'Search'}</button>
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
  const { partition, in: part, matchCase } = usePlace().query;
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
      <Field
        label="Partition"
        name="partition"
        defaultValue={partition}
        options={[['', 'All'], ...topic.partitions.map((each) => String(each.partition))]}
      />
    </>
  );
}

function idOf({ partition, offset }: HttpRecord): string {
  return `${partition}-${offset}`;
}

function Results({
  topic,
  scan,
  search,
}: {
  topic: string;
  scan: Scan;
  search: string;
}): ReactNode {
  const { records, status, error } = useStore(scan.state);
  if (status === 'failed' && error !== null && records.length === 0)
    return <Problem error={error} />;
  const isOnePartition = records.every(({ partition }) => partition === records[0]?.partition);
  const ordered = isOnePartition
    ? records
    : records.toSorted((a, b) => a.timestampMs - b.timestampMs);
  const rows = scan.mode === 'forward' ? ordered : ordered.toReversed();
  const preview = (part: 'key' | 'value') => (record: HttpRecord) => (
    <Preview topic={topic} data={record[part]} search={search} />
  );
  return (
    <>
      <StaleNotice error={error} />
      <div className="toolbar">
        <Progress scan={scan} isSearch={search !== ''} />
        {status === 'running' && <button onClick={() => scan.stop()}>Stop</button>}
        {status === 'paused' && <button onClick={() => scan.start()}>Continue</button>}
        <DownloadButton topic={topic} records={ordered} />
      </div>
      <Table
        rows={rows}
        keyOf={idOf}
        empty={<Nothing scan={scan} isSearch={search !== ''} />}
        columns={[
          {
            title: 'Time',
            value: (record) => record.timestampMs,
            cell: (record) => (
              <a className="row" href={linkWith({ record: idOf(record) })}>
                {time(record.timestampMs)}
              </a>
            ),
          },
          { title: 'Partition', number: (record) => record.partition },
          { title: 'Offset', number: (record) => record.offset },
          { title: 'Key', className: 'short', cell: preview('key') },
          { title: 'Value', className: 'wide', cell: preview('value') },
          { title: 'Size', number: (record) => record.sizeBytes, format: size },
        ]}
      />
    </>
  );
}

function Progress({ scan, isSearch }: { scan: Scan; isSearch: boolean }): ReactNode {
  const { status, found, scanned, remaining, hasSkipped, error } = useStore(scan.state);
  const badge =
    error === null ? <Badge tone="good">live</Badge> : <Badge tone="warning">reconnecting</Badge>;
  const parts = [
    isSearch ? `Found ${whole(found)} in ${plural(scanned, 'record')}` : plural(found, 'record'),
    scan.mode === 'newest' && 'the newest of each partition',
    remaining > 0 && `${whole(remaining)} to go`,
    found > KEPT_COUNT_MAX && `keeping the last ${whole(KEPT_COUNT_MAX)}`,
    hasSkipped && 'skipped some to keep up',
  ];
  return (
    <>
      {scan.mode === 'tail' && status === 'running' && badge}
      <span className="grow muted">{parts.filter(Boolean).join(', ')}</span>
      {isSearch && remaining > 0 && (
        <progress aria-label="Search progress" value={scanned} max={scanned + remaining} />
      )}
    </>
  );
}

function Nothing({ scan, isSearch }: { scan: Scan; isSearch: boolean }): ReactNode {
  const { status } = useStore(scan.state);
  if (status === 'paused') return <Empty title="Nothing so far">Continue to read the rest.</Empty>;
  if (scan.mode === 'tail')
    return (
      <Empty title="Waiting for records">New records appear here as they are committed.</Empty>
    );
  if (status === 'running') return <p className="empty loading">Reading…</p>;
  if (isSearch) return <Empty title="No record matches">Try less text, or an earlier start.</Empty>;
  return <Empty title="No records here">Produce one, or choose an earlier start.</Empty>;
}

function Preview({
  topic,
  data,
  search,
}: {
  topic: string;
  data: Data;
  search: string;
}): ReactNode {
  const decoded = useDecoded(topic, data);
  const { matchCase } = usePlace().query;
  if (data === null) return <span className="muted">null</span>;
  const text =
    typeof data === 'string'
      ? data
      : (decoded?.json ?? hexOf(bytesOf(data).subarray(0, PREVIEW_LENGTH / 3)));
  const literal = search.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  const at = search === '' ? -1 : text.search(new RegExp(literal, matchCase === 'true' ? '' : 'i'));
  if (at < 0) return <code>{text.slice(0, PREVIEW_LENGTH)}</code>;
  const end = at + search.length;
  return (
    <code>
      {at > CONTEXT_LENGTH && '…'}
      {text.slice(Math.max(0, at - CONTEXT_LENGTH), at)}
      <mark>{text.slice(at, end)}</mark>
      {text.slice(end, end + PREVIEW_LENGTH)}
    </code>
  );
}
