/** Many HTTP clients of one node, each with a connection of its own. */
import http from 'node:http';
import { json } from 'node:stream/consumers';
import { messageOf } from '../../base/errors.ts';
import { pause } from '../../scripts/tools/wait.ts';

/** Less than the keep-alive timeout, so that producers keep their connections. */
const PRODUCE_EVERY_MS = 4000;
const POLL_MS = 20_000;
const REQUEST_MS_MAX = 60_000;

interface Crowd {
  /** The URL of the API. */
  readonly api: string;
  readonly topic: string;
  readonly producers: number;
  readonly workers: number;
  readonly durationMs: number;
}

interface Outcome {
  produced: number;
  received: number;
  readonly errors: Set<string>;
}

type Post = (path: string, body: object) => Promise<unknown>;

/** Producers send jobs, for which workers wait in long polls. A client stops at its first error. */
export async function runCrowd(crowd: Crowd): Promise<Outcome> {
  const { api, topic, durationMs } = crowd;
  const outcome = { produced: 0, received: 0, errors: new Set<string>() };
  const produce = async (post: Post): Promise<void> => {
    await post(`/topics/${topic}/records`, { value: 'job' });
    outcome.produced += 1;
    await pause(PRODUCE_EVERY_MS);
  };
  const work = async (post: Post): Promise<void> => {
    const response = await post('/queues/workers/receive', { topic, waitMs: POLL_MS });
    const receipts = (response as { records: { receipt: string }[] }).records.map(
      (each) => each.receipt,
    );
    if (receipts.length > 0) await post('/queues/workers/acknowledge', { receipts });
    outcome.received += receipts.length;
  };
  const startMs = performance.now();
  const start = (count: number, act: typeof work, forMs: number): Promise<void>[] =>
    Array.from({ length: count }, async (_, index) => {
      const agent = new http.Agent({ keepAlive: true });
      await pause((index * PRODUCE_EVERY_MS) / count);
      try {
        while (performance.now() - startMs < forMs)
          await act((path, body) => postJson(agent, api + path, body));
      } catch (error) {
        outcome.errors.add(messageOf(error));
      }
      agent.destroy();
    });
  await Promise.all([
    ...start(crowd.producers, produce, durationMs),
    ...start(crowd.workers, work, durationMs + PRODUCE_EVERY_MS),
  ]);
  return outcome;
}

async function postJson(agent: http.Agent, url: string, body: object): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  const options = { method: 'POST', agent, headers, signal: AbortSignal.timeout(REQUEST_MS_MAX) };
  const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
    http.request(url, options, resolve).on('error', reject).end(JSON.stringify(body));
  });
  const content = await json(response);
  if (response.statusCode === 200) return content;
  throw new Error(`${url}: ${String(response.statusCode)} ${JSON.stringify(content)}`);
}
