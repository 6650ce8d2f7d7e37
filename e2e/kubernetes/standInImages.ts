/**
 * The test cluster has no registry, so the quickstart's third-party images are assembled here under
 * their names. Kafka's jars and Prometheus are real. Grafana is only an open port.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import type { TarEntry } from '../../base/binary/tar.ts';
import { writeArchive } from '../../scripts/image/archive.ts';
import { librariesOf, thisMachine } from '../../scripts/image/base.ts';
import { cacheRoot, isBuilt, makeWhole } from '../../scripts/tools/cache.ts';
import { run } from '../../scripts/tools/commands.ts';
import { installOne } from '../kafka/install.ts';
import { ROOT } from '../kube/root.ts';
import { prometheusDir } from '../monitoring/prometheus.ts';

const MODE = 0o755;
const PROGRAMS = ['/bin/sh', '/bin/cat', '/bin/sed', '/usr/bin/kcat'];
const MODULES = 'java.se,jdk.unsupported,jdk.crypto.ec,jdk.management,jdk.zipfs';
const UNUSED_JARS = /rocksdb|scala|kafka_2|kafka-streams/;
const JAVA = '/jre/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx512m';
const OPEN_PORT = `class Port {
  public static void main(String[] args) throws Exception {
    var server = new java.net.ServerSocket(3000);
    while (true) server.accept().close();
  }
}`;

/** Builds the images once. @returns their archives. */
export async function standInArchives(): Promise<string[]> {
  const cache = cacheRoot(process.env);
  const tools = installOne(path.join(cache, 'kafka'), 'java');
  const connect = installOne(path.join(cache, 'kafka'), 'frameworks');
  const prometheus = path.join(await prometheusDir(), 'prometheus');
  const recipe = fs.readFileSync(path.join(ROOT, 'e2e/kubernetes/standInImages.ts'));
  const hash = createHash('sha256')
    .update(recipe)
    .update(tools + connect + prometheus);
  const dir = path.join(cache, `stand-ins-${hash.digest('hex').slice(0, 12)}`);
  if (!(await isBuilt(dir))) {
    await makeWhole(dir, async (work) => {
      const java = await javaLayer(path.join(work, 'jre'));
      await write(work, 'apache/kafka:4.3.1', '/bin/sh', [java, kafkaLayer(tools, connect)]);
      await write(work, 'grafana/grafana:12.1.0', `${JAVA} -cp /jre Port`, [java]);
      await write(work, 'prom/prometheus:v3.5.0', '/prometheus', [
        [copy(prometheus, '/prometheus')],
      ]);
    });
  }
  return fs.globSync(path.join(dir, '*.tar'));
}

async function write(
  dir: string,
  name: string,
  command: string,
  layers: TarEntry[][],
): Promise<void> {
  await writeArchive({
    out: path.join(dir, `${path.dirname(name)}.tar`),
    name: `docker.io/${name}`,
    cpu: process.arch,
    config: { Entrypoint: command.split(' '), User: '1000', Env: ['PATH=/bin:/usr/bin'] },
    layers,
  });
}

async function javaLayer(jre: string): Promise<TarEntry[]> {
  await run('jlink', ['--add-modules', MODULES, '--no-header-files', '--output', jre]);
  fs.writeFileSync(path.join(jre, 'Port.java'), OPEN_PORT);
  await run('javac', [path.join(jre, 'Port.java')]);
  const libraries = librariesOf(thisMachine(), [...PROGRAMS, `${jre}/lib/server/libjvm.so`]);
  const layer: TarEntry[] = [
    { type: 'directory', path: 'tmp', mode: 0o1777 },
    ...PROGRAMS.map((program) => copy(program, program)),
    ...libraries.map(({ source, name }) => copy(source, name)),
    ...copyAll(jre, '/jre'),
  ];
  fs.rmSync(jre, { recursive: true });
  return layer;
}

function kafkaLayer(tools: string, connect: string): TarEntry[] {
  const script = (name: string, jars: string, main: string): TarEntry => {
    const text = `#!/bin/sh\nexec ${JAVA} -cp '/opt/kafka:/opt/kafka/${jars}/*' org.apache.kafka.${main} "$@"\n`;
    return { type: 'file', path: `opt/kafka/bin/${name}`, mode: MODE, content: Buffer.from(text) };
  };
  return [
    ...copyAll(path.join(tools, 'lib'), '/opt/kafka/tools'),
    ...copyAll(path.join(connect, 'lib'), '/opt/kafka/libs'),
    copy(path.join(tools, 'log4j.properties'), '/opt/kafka/log4j.properties'),
    script('kafka-console-consumer.sh', 'tools', 'tools.consumer.ConsoleConsumer'),
    script('connect-distributed.sh', 'libs', 'connect.cli.ConnectDistributed'),
  ].filter((entry) => !UNUSED_JARS.test(entry.path));
}

function copyAll(from: string, to: string): TarEntry[] {
  return fs
    .readdirSync(from, { recursive: true, encoding: 'utf8' })
    .filter((name) => fs.statSync(path.join(from, name), { throwIfNoEntry: false })?.isFile())
    .map((name) => copy(path.join(from, name), path.join(to, name)));
}

function copy(from: string, to: string): TarEntry {
  return { type: 'file', path: to.slice(1), mode: MODE, content: fs.readFileSync(from) };
}
