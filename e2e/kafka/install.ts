/**
 * Fetches the Kafka clients into a folder of the cache, once for each set of versions. What the
 * machine lacks, or what cannot be fetched, is left out, and the reason is said.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

/** Of the Java client, its tools and the broker. */
export const KAFKA = '4.4.0';
const FETCH_MS_MAX = 600_000;
/** Is there when everything else is. */
const MARK = 'complete';

type Command = readonly string[];

interface Package {
  /** Has the versions in its name. */
  readonly folder: string;
  readonly files?: Readonly<Record<string, string>>;
  /** Run in the folder, once. */
  readonly commands: readonly Command[];
  /** Fails when the machine cannot run it. */
  readonly check?: Command;
}

const POM = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>walrus</groupId><artifactId>kafka-clients</artifactId><version>1</version>
  <dependencies>
    ${dependency('org.apache.kafka', 'kafka-clients', KAFKA)}
    ${dependency('org.apache.kafka', 'kafka-tools', KAFKA)}
    ${dependency('org.apache.kafka', 'kafka_2.13', KAFKA)}
    ${dependency('org.slf4j', 'slf4j-reload4j', '1.7.36')}
  </dependencies>
</project>`;

function dependency(group: string, artifact: string, version: string): string {
  const name = `<groupId>${group}</groupId><artifactId>${artifact}</artifactId>`;
  return `<dependency>${name}<version>${version}</version></dependency>`;
}

/** Without it, Kafka's tools are silent about errors, and a broker about its start. */
const LOGGING = `log4j.rootLogger=WARN, stderr
log4j.logger.kafka.server.KafkaRaftServer=INFO
log4j.appender.stderr=org.apache.log4j.ConsoleAppender
log4j.appender.stderr.target=System.err
log4j.appender.stderr.layout=org.apache.log4j.PatternLayout
log4j.appender.stderr.layout.ConversionPattern=%d{HH:mm:ss.SSS} %p %c{1}: %m%n
`;

type Name = 'kcat' | 'java' | 'python' | 'node';

const PACKAGES: Readonly<Record<Name, Package>> = {
  kcat: { folder: 'kcat', commands: [], check: ['kcat', '-V'] },
  java: {
    folder: `kafka-${KAFKA}`,
    files: { 'pom.xml': POM, 'log4j.properties': LOGGING },
    commands: [['mvn', '-q', 'dependency:copy-dependencies', '-DoutputDirectory=lib']],
    check: ['javac', '-version'],
  },
  python: {
    folder: 'python-2.16.2',
    commands: [
      ['python3', '-m', 'venv', 'venv'],
      ['venv/bin/pip', 'install', '--quiet', 'confluent-kafka==2.16.2'],
    ],
  },
  node: {
    folder: 'node-2.2.4-2.15.0',
    files: { 'package.json': '{}' },
    commands: [
      ['npm', 'install', '--no-audit', '--no-fund', 'kafkajs@2.2.4', '@platformatic/kafka@2.15.0'],
    ],
  },
};

/** The folder of each package that is there. */
export type Installed = { readonly [Each in Name]?: string };

/**
 * @param skipped - Is told what is left out, and why.
 * @param names - What is wanted.
 */
export function install(
  cache: string,
  skipped: (name: string, why: string) => void,
  names: readonly Name[] = Object.keys(PACKAGES) as Name[],
): Installed {
  const found = names.flatMap((name) => {
    const wanted = PACKAGES[name];
    const folder = path.join(cache, wanted.folder);
    const problem = fetchOnce(folder, wanted) ?? run(folder, wanted.check ?? []);
    if (problem === null) return [[name, folder]];
    skipped(name, problem);
    return [];
  });
  return Object.fromEntries(found) as Installed;
}

/** Installs every client. @throws {Error} when one is unavailable. */
export function installAll(cache: string): Required<Installed> {
  return install(cache, (name, why) => {
    throw new Error(`cannot install ${name}: ${why}`);
  }) as Required<Installed>;
}

/** Starts a JVM with Kafka on its class path, tuned for a short life on few cores. */
export function javaCommand(folder: string): string[] {
  const classPath = `${folder}${path.delimiter}${path.join(folder, 'lib')}/*`;
  return ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', classPath];
}

/** @returns why it cannot be fetched, or null. */
function fetchOnce(folder: string, { files = {}, commands }: Package): string | null {
  if (fs.existsSync(path.join(folder, MARK))) return null;
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(folder, name), text);
  for (const command of commands) {
    const problem = run(folder, command);
    if (problem !== null) return problem;
  }
  fs.writeFileSync(path.join(folder, MARK), '');
  return null;
}

/** @returns why the command failed, or null. */
function run(cwd: string, [command, ...args]: Command): string | null {
  if (command === undefined) return null;
  const options = { cwd, encoding: 'utf8', timeout: FETCH_MS_MAX } as const;
  const { error, status, stdout, stderr } = spawnSync(command, args, options);
  if (error !== undefined) return `${command} cannot run (${error.message})`;
  const [why = ''] = `${stderr}\n${stdout}`.trim().split('\n');
  return status === 0 ? null : `${command} failed: ${why}`;
}
