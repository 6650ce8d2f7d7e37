/** One whole record. */
import { useMemo, useState } from 'react';
import type { ReactNode } from 'react';
import type { Data, HttpRecord } from '../../protocol/http/records.ts';
import { ApiError, get } from '../lib/api.ts';
import { size, time } from '../lib/format.ts';
import { usePolled } from '../lib/useResource.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Badge, Card, Loaded, Notice } from '../ui/layout.tsx';
import { Pager, Table } from '../ui/table.tsx';
import { forgetSchemas } from './decoding.ts';
import { recordPath, save } from './download.tsx';
import { useDecoded } from './useDecoded.ts';
import {
  bytesOf,
  hexDump,
  hexOf,
  indentJson,
  readableText,
  textOf,
  unescapeJson,
} from './views.ts';

const VIEWS = ['JSON', 'Text', 'Hex'] as const;
/** Laying out megabytes at once would freeze the page. */
const SHOWN_LENGTH = 32_768;
const STRING = /("[^"\\\n]*(?:\\.[^"\\\n]*)*":?)/;

/** @param id - `PARTITION-OFFSET`. */
export function RecordDialog({
  topic,
  id,
  onClose,
}: {
  topic: string;
  id: string;
  onClose: () => void;
}): ReactNode {
  const [partition = 0, offset = 0] = id.split('-').map(Number);
  const name = `${topic}-${partition}-${offset}`;
  const path = recordPath(topic, { partition, offset });
  const load = async (signal: AbortSignal): Promise<HttpRecord> => {
    if (!/^\d+-\d+$/.test(id)) {
      const message = 'This link names no record: it must end like record=0-1234';
      throw new ApiError({ code: 'MALFORMED', message, retriable: false });
    }
    const record = await get<HttpRecord>(path, signal);
    forgetSchemas();
    return record;
  };
  const title = Number.isNaN(partition + offset)
    ? 'Record'
    : `Partition ${partition}, offset ${offset}`;
  return (
    <Dialog title={title} className="drawer" onClose={onClose}>
      <Loaded resource={usePolled(path, load, false)}>
        {({ timestampMs, sizeBytes, key, value, headers }) => (
          <>
            <p className="muted">
              {time(timestampMs)} · {size(sizeBytes)}
            </p>
            <Part title="Key" topic={topic} data={key} file={`${name}-key.bin`} />
            <Part title="Value" topic={topic} data={value} file={`${name}-value.bin`} />
            <Card title="Headers">
              <Table
                rows={[...headers.entries()]}
                keyOf={([at]) => at}
                empty={<p className="muted">None</p>}
                columns={[
                  { title: 'Name', cell: ([, header]) => <code>{header.key}</code> },
                  {
                    title: 'Value',
                    className: 'prose',
                    cell: ([, { value: data }]) => (
                      <code>{data === null ? 'null' : headerText(data)}</code>
                    ),
                  },
                ]}
              />
            </Card>
          </>
        )}
      </Loaded>
    </Dialog>
  );
}

/** Quotes show white space at either end. */
function headerText(data: Data): string {
  const text = readableText(data) ?? hexOf(bytesOf(data));
  return text === '' || text !== text.trim() ? JSON.stringify(text) : text;
}

function Part({
  title,
  topic,
  data,
  file,
}: {
  title: string;
  topic: string;
  data: Data;
  file: string;
}): ReactNode {
  const decoded = useDecoded(topic, data);
  const json = useMemo(() => indentJson(decoded?.json ?? textOf(data)), [data, decoded]);
  const [chosen, choose] = useState<(typeof VIEWS)[number]>();
  const view = chosen ?? (json !== null ? 'JSON' : readableText(data) !== null ? 'Text' : 'Hex');
  const source = useMemo(
    () =>
      view === 'Hex'
        ? bytesOf(data)
        : view === 'JSON'
          ? unescapeJson(json ?? '')
          : (readableText(data) ?? textOf(data)),
    [view, data, json],
  );
  if (data === null)
    return (
      <Card title={title}>
        <p className="muted">null</p>
      </Card>
    );
  const aside = (
    <>
      {decoded !== null && <Badge tone="info">{decoded.label}</Badge>}
      <span className="switch">
        {VIEWS.map((each) => (
          <button
            key={each}
            aria-pressed={each === view}
            disabled={each === 'JSON' && json === null}
            onClick={() => choose(each)}
          >
            {each}
          </button>
        ))}
      </span>
      <button onClick={() => save(file, [bytesOf(data)])}>Download</button>
    </>
  );
  return (
    <Card title={title} aside={aside}>
      {decoded?.problem !== undefined && (
        <Notice tone="warning" title="Cannot decode it.">
          {decoded.problem}
        </Notice>
      )}
      <Content key={view} source={source} isJson={view === 'JSON'} />
    </Card>
  );
}

function Content({ source, isJson }: { source: string | Uint8Array; isJson: boolean }): ReactNode {
  const [skip, setSkip] = useState(0);
  const content = useMemo(() => {
    const shown = source.slice(skip, skip + SHOWN_LENGTH);
    if (typeof shown !== 'string') return hexDump(shown, skip);
    if (!isJson || source.length > SHOWN_LENGTH) return shown;
    return shown.split(STRING).map((part, at) =>
      at % 2 === 0 ? (
        part
      ) : (
        <span key={at} className={part.endsWith(':') ? 'name' : 'string'}>
          {part}
        </span>
      ),
    );
  }, [source, isJson, skip]);
  return (
    <>
      <pre className="content" tabIndex={0}>
        {content}
      </pre>
      <Pager skip={skip} step={SHOWN_LENGTH} total={source.length} onChange={setSkip} />
    </>
  );
}
