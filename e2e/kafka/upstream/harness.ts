/** Downloads a suite's jars, and builds the Java half of the runner against them. */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { outputOf } from '../clientProcess.ts';
import { installOne, javaCommand } from '../install.ts';
import type { Selection } from './suites.ts';

export interface Harness {
  /** Starts a JVM in which the patched classes shadow Kafka's. */
  readonly java: readonly string[];
  /** JUnit's ids of methods and classes. Each may stand for several tests. */
  readonly roots: readonly string[];
}

/** The build is cached until its inputs change. */
export async function buildHarness(cache: string, { jars, classes }: Selection): Promise<Harness> {
  const folder = installOne(cache, jars);
  const sources = fs.globSync(path.join(import.meta.dirname, 'java/*.java')).sort();
  const pattern = `(${classes.map(({ source }) => source).join('|')})Test$`;
  const hash = createHash('sha256').update(pattern);
  for (const file of sources) hash.update(fs.readFileSync(file));
  const build = path.join(folder, `build-${hash.digest('hex').slice(0, 12)}`);
  const java = javaCommand(folder, [build]);
  const list = path.join(build, 'roots.txt');
  if (!fs.existsSync(list)) {
    fs.rmSync(build, { recursive: true, force: true });
    const services = path.join(build, 'META-INF/services');
    fs.mkdirSync(services, { recursive: true });
    fs.writeFileSync(`${services}/org.junit.jupiter.api.extension.Extension`, 'upstream.Worker');
    const log = path.join(build, 'build.log');
    const libraries = `${installOne(cache, 'brokerTests')}/lib/*`;
    const javac = ['javac', '-J-XX:TieredStopAtLevel=1', '-proc:none', '-cp', libraries];
    await outputOf([...javac, '-d', build, ...sources], log);
    await outputOf([...java, 'upstream.Patch', build], log);
    const roots = await outputOf([...java, 'upstream.Discovery', pattern], log);
    fs.writeFileSync(list, roots.join('\n'));
  }
  return { java, roots: fs.readFileSync(list, 'utf8').split('\n') };
}
