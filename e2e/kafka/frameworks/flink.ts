/** Flink's exactly-once Kafka sink, while its job fails and nodes are killed. */
import path from 'node:path';
import { ClientProcess, outputOf } from '../clientProcess.ts';
import { PROGRAMS } from '../groupClients.ts';
import { javaCommand } from '../install.ts';
import { eventually, expectEqual } from './site.ts';
import type { Site, Trial } from './site.ts';

const TOPICS = ['INCREMENTING', 'POOLING'] as const;
const RECORDS = 6000;
const RECORDS_PER_SECOND = 200;

async function run(site: Site): Promise<string> {
  const servers = await site.startCluster();
  for (const name of TOPICS) {
    await site.cluster?.insist('create a topic', (admin) =>
      admin.createTopic({ name, partitions: 3, ifNotExists: true }),
    );
  }
  const folder = site.folder('flink');
  const log = site.file('flink.log');
  const source = path.join(PROGRAMS, 'frameworks/Numbers.java');
  await outputOf(['javac', '-proc:none', '-cp', `${folder}/lib/*`, '-d', folder, source], log);
  const args = [servers, String(RECORDS), String(RECORDS_PER_SECOND)];
  const job = new ClientProcess([...javaCommand(folder), 'Numbers', ...args], log, () => undefined);
  const reaches = (share: number): Promise<void> => {
    const hasReached = async (): Promise<boolean> =>
      (await site.read(servers, TOPICS[0])).length >= share * RECORDS;
    return eventually(`Flink commits ${share * RECORDS} records`, hasReached, true);
  };
  await reaches(0.1);
  await site.withoutNode(() => reaches(0.4));
  await reaches(0.5);
  await site.withoutNode(() => reaches(0.7));
  await eventually('the job ends', () => Promise.resolve(job.hasEnded), true);
  expectEqual(`the exit code, after ${job.logTail}`, await job.finish(), 0);
  const expected = Array.from({ length: RECORDS }, (_, index) => index);
  let abortedCount = 0;
  for (const topic of TOPICS) {
    const numbers = async (): Promise<number[]> =>
      (await site.read(servers, topic)).map(([, value]) => Number(value)).sort((a, b) => a - b);
    await eventually(`the records of ${topic}`, numbers, expected);
    const all = await site.read(servers, topic, '-X', 'isolation.level=read_uncommitted');
    abortedCount += all.length - RECORDS;
  }
  expectEqual('the failures have aborted records', abortedCount > 0, true);
  return `${RECORDS} records once in each of two topics, beside ${abortedCount} aborted ones`;
}

export const FLINK: Trial = { name: 'flink', run };
