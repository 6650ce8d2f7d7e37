/** Browses, searches and tails a topic. The URL holds the whole request. */
import { use, useEffect, useMemo, useState } from 'react';
import type { ReactNode } from 'react';
import type { HttpRecord } from '../../protocol/http/records.ts';
import type { Topic } from '../../protocol/http/topics.ts';
import { changeCount } from '../lib/api.ts';
import { plural, size, time, whole } from '../lib/format.ts';
import { linkWith, navigate, setQuery, usePlace } from '../lib/location.ts';
import { SessionContext } from '../lib/session.ts';
import { useStore } from '../lib/store.ts';
import { Badge, Empty, Notice, Problem, StaleNotice } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';
import { Caveats } from './caveats.tsx';
import { Controls } from './controls.tsx';
import { DownloadButton } from './download.tsx';
import { parseFilter } from './filter.ts';
import { Preview } from './preview.tsx';
import { RecordDialog } from './recordDialog.tsx';
import { KEPT_COUNT_MAX, Scan } from './scan.ts';
import type { ScanRequest } from './scan.ts';

const NEWEST_COUNT_MAX = 50;

function requestOf({ partitions }: Topic, given: Readonly<Record<string, string>>): ScanRequest {
  const { search = '', where, from, before, partition, in: part, matchCase, live } = given;
  const query = { search, partition, in: part, ignoreCase: String(matchCase !== 'true') };
  const each = Math.ceil(KEPT_COUNT_MAX / 2 / (partition === undefined ? partitions.length : 1));
  if (live !== undefined) return { mode: 'tail', query, skipFrom: -each };
  if ([from, search, where].some(Boolean)) return { mode: 'forward', query: { ...query, from } };
  return {
    mode: 'newest',
    query: { ...query, before, from: -Math.min(each, NEWEST_COUNT_MAX) },
    gapFrom: -each,
  };
}

/** Without a start, it shows the newest records, or searches all of them. */
export function RecordsTab(topic: Topic): ReactNode {
  const { record, ...query } = usePlace().query;
  const hasRegistry = use(SessionContext)?.hasSchemaRegistry === true;
  const [runCount, setRunCount] = useState(0);
  const [focused, setFocused] = useState('');
  const [trail] = useState(new Map<string, string>());
  const changes = useStore(changeCount);
  const request = JSON.stringify(query);
  const mayRead = topic.operations.includes('Read');
  // A tail shows a record that is produced here without starting over.
  const restarts = 'live' in query || changes;
  const scan = useMemo(() => {
    const conditions = parseFilter(query['where'] ?? '', {
      matchesCase: query['matchCase'] === 'true',
    });
    return typeof conditions === 'string'
      ? conditions
      : new Scan(
          { topic: topic.name, conditions, hasRegistry, search: query },
          requestOf(topic, query),
        );
    // oxlint-disable-next-line react/exhaustive-deps -- each poll brings a new `topic`, which must not restart the scan
  }, [request, runCount, hasRegistry, mayRead, restarts]);
  useEffect(() => {
    if (typeof scan === 'string') return undefined;
    scan.start();
    return () => scan.stop();
  }, [scan]);
  return (
    <>
      <Controls
        key={request}
        topic={topic}
        focused={focused}
        onRun={() => {
          setFocused(document.activeElement?.getAttribute('name') ?? '');
          setRunCount(runCount + 1);
        }}
      />
      {typeof scan === 'string' ? (
        <Notice tone="critical" title="The filter is invalid.">
          {scan}
        </Notice>
      ) : (
        <Results key={`${request}${runCount}`} topic={topic} scan={scan}>
          {scan.mode !== 'tail' && !scan.isSearch && <Paging scan={scan} trail={trail} />}
        </Results>
      )}
      {record !== undefined && (
        <RecordDialog topic={topic.name} id={record} onClose={() => closeRecord(record)} />
      )}
    </>
  );
}

/** The record whose row was clicked last, which has added a step to the browser's history. */
let clickedId = '';

function closeRecord(id: string): void {
  if (id === clickedId) history.back();
  else setQuery({ record: '' });
  clickedId = '';
}

/** @param trail - For each `before`, the link to the page from which the user came there. */
function Paging({ scan, trail }: { scan: Scan; trail: Map<string, string> }): ReactNode {
  const { previous = '' } = useStore(scan.state);
  const { before } = usePlace().query;
  const newer = trail.get(before ?? '');
  const goBack = (): void => {
    trail.set(previous, linkWith({}));
    navigate(linkWith({ before: previous, from: '' }));
  };
  return (
    <>
      {before !== undefined && (
        <button onClick={() => navigate(newer ?? linkWith({ before: '' }))}>
          {newer === undefined ? 'Newest' : 'Newer'}
        </button>
      )}
      <button disabled={previous === ''} onClick={goBack}>
        Older
      </button>
    </>
  );
}

function idOf({ partition, offset }: HttpRecord): string {
  return `${partition}-${offset}`;
}

function Results({
  topic: { name: topic, partitions },
  scan,
  children,
}: {
  topic: Topic;
  scan: Scan;
  children: ReactNode;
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
    <Preview topic={topic} record={record} part={part} />
  );
  return (
    <>
      <StaleNotice error={error} />
      <Caveats scan={scan} partitions={partitions} />
      <div className="toolbar">
        <Progress scan={scan} />
        {status === 'running' && <button onClick={() => scan.stop()}>Stop</button>}
        {status === 'paused' && <button onClick={() => scan.start()}>Continue</button>}
        {children}
        <DownloadButton topic={topic} records={ordered} />
      </div>
      <Table
        rows={rows}
        keyOf={idOf}
        empty={<Nothing scan={scan} />}
        columns={[
          {
            title: 'Time',
            className: 'time',
            value: (record) => record.timestampMs,
            cell: (record) => (
              <a
                className="row"
                href={linkWith({ record: idOf(record) })}
                onClick={() => (clickedId = idOf(record))}
              >
                {time(record.timestampMs)}
              </a>
            ),
          },
          { title: 'Partition', isMinor: true, number: (record) => record.partition },
          { title: 'Offset', isMinor: true, number: (record) => record.offset },
          { title: 'Key', className: 'short', cell: preview('key') },
          { title: 'Value', className: 'wide', cell: preview('value') },
          { title: 'Size', isMinor: true, number: (record) => record.sizeBytes, format: size },
        ]}
      />
    </>
  );
}

function Progress({ scan }: { scan: Scan }): ReactNode {
  const { isSearch } = scan;
  const { status, scanned, remaining, error } = useStore(scan.state);
  const { before } = usePlace().query;
  const badge =
    error === null ? <Badge tone="good">live</Badge> : <Badge tone="warning">reconnecting</Badge>;
  return (
    <>
      {scan.mode === 'tail' && status === 'running' && badge}
      <span className="grow muted">{summaryOf(scan, before !== undefined)}</span>
      {isSearch && remaining > 0 && (
        <progress aria-label="Search progress" value={scanned} max={scanned + remaining} />
      )}
    </>
  );
}

function summaryOf({ state, mode, isSearch }: Scan, isOlder: boolean): string {
  const { records, found, scanned, remaining, skipped, deleted, ...odd } = state.get();
  const { undecoded, incomparable, fieldless } = odd;
  const parts = [
    isSearch ? `Found ${whole(found)} in ${plural(scanned, 'record')}` : plural(found, 'record'),
    mode === 'newest' && `${isOlder ? 'older ones' : 'the newest'} of each partition`,
    undecoded > 0 && `${whole(undecoded)} could not be decoded`,
    incomparable > 0 && `${whole(incomparable)} with a field of another type`,
    found === 0 && fieldless > 0 && `${whole(fieldless)} without such a field`,
    deleted > 0 && `${whole(deleted)} deleted before they were read`,
    remaining > 0 && `${whole(remaining)} to go`,
    skipped > 0 && `skipped about ${whole(skipped)} to keep up`,
    found > records.length && `keeping the last ${whole(records.length)}`,
  ];
  return parts.filter(Boolean).join(', ');
}

function Nothing({ scan }: { scan: Scan }): ReactNode {
  const { status, error, fieldless } = useStore(scan.state);
  if (error !== null) return null;
  if (status === 'paused') return <Empty title="Nothing so far">Continue to read the rest.</Empty>;
  if (scan.mode === 'tail')
    return (
      <Empty title="Waiting for records">New records appear here as they are committed.</Empty>
    );
  if (status === 'running') return <p className="empty loading">Reading…</p>;
  if (scan.isSearch)
    return (
      <Empty title="No record matches">
        {fieldless > 0 && 'Check the names of the fields. '}
        Try less text, fewer conditions, or an earlier start.
      </Empty>
    );
  return <Empty title="No records here">Produce one, or choose an earlier start.</Empty>;
}
