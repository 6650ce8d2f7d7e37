/** Saves records as files. No type or extension lets a browser or spreadsheet run their content. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import { messageOf } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import type { Data, HttpRecord } from '../../protocol/http/records.ts';
import { get, topicPath } from '../lib/api.ts';
import { size, sum } from '../lib/format.ts';
import { Badge } from '../ui/layout.tsx';

const DOWNLOAD_BYTES_MAX = 256 * MIB;
const REVOKE_MS = 60_000;

/** The API's path of one record. */
export function recordPath(
  topic: string,
  { partition, offset }: Pick<HttpRecord, 'partition' | 'offset'>,
): string {
  return `${topicPath(topic)}/partitions/${partition}/records/${offset}`;
}

/** Starts a download. */
export function save(file: string, parts: BlobPart[]): void {
  const href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: file }).click();
  setTimeout(() => URL.revokeObjectURL(href), REVOKE_MS);
}

function field(name: string, data: Data): object {
  return data === null || typeof data === 'string'
    ? { [name]: data }
    : { [`${name}Base64`]: data.base64 };
}

/** In the format of `walrus consume --json`. */
async function saveAll(topic: string, records: readonly HttpRecord[]): Promise<void> {
  if (sum(records, ({ sizeBytes }) => sizeBytes) > DOWNLOAD_BYTES_MAX)
    throw new Error(`For more than ${size(DOWNLOAD_BYTES_MAX)}, use walrus consume --json`);
  const lines = [];
  for (const listed of records) {
    const { partition, offset, timestampMs, key, value, headers } =
      listed.isTruncated === true ? await get<HttpRecord>(recordPath(topic, listed)) : listed;
    const line = {
      topic,
      partition,
      offset,
      timestamp: new Date(timestampMs),
      ...field('key', key),
      ...field('value', value),
      headers: headers.map((header) => ({ name: header.key, ...field('value', header.value) })),
    };
    lines.push(`${JSON.stringify(line)}\n`);
  }
  save(`${topic}.jsonl`, lines);
}

/** Saves the listed records in full. */
export function DownloadButton({
  topic,
  records,
}: {
  topic: string;
  records: readonly HttpRecord[];
}): ReactNode {
  const [{ isBusy, problem }, setState] = useState({ isBusy: false, problem: '' });
  const download = async (): Promise<void> => {
    setState({ isBusy: true, problem: '' });
    setState({ isBusy: false, problem: await saveAll(topic, records).then(() => '', messageOf) });
  };
  return (
    <>
      {problem !== '' && <Badge tone="critical">{problem}</Badge>}
      <button disabled={isBusy || records.length === 0} onClick={() => void download()}>
        {isBusy ? 'Downloading…' : 'Download'}
      </button>
    </>
  );
}
