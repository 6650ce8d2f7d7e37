/**
 * Fetches the Kafka clients into a folder of the cache, once for each set of versions. What the
 * machine lacks, or what cannot be fetched, is left out, and the reason is said.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

/** Of the Java client, its tools and the broker. */
export const KAFKA = '4.4.0';
/** Of Streams, Connect and MirrorMaker. */
const FRAMEWORKS = '4.3.1';
const DEBEZIUM = '3.8.0.Final';
const FLINK = '2.2.1';
const FLINK_KAFKA = '5.0.0-2.2';
const FRANZ_GO = 'v1.22.6';
const FETCH_MS_MAX = 600_000;
/** Is there when everything else is. */
const MARK = 'complete';

type Command = readonly string[];

export interface Package {
  /** Has the versions in its name. */
  readonly folder: string;
  readonly files?: Readonly<Record<string, string>>;
  /** Run in the folder, once. */
  readonly commands: readonly Command[];
  /** Fails when the machine cannot run it. */
  readonly check?: Command;
}

/** Without it, Kafka's tools are silent about errors, and a broker about its start. */
const LOGGING = `log4j.rootLogger=WARN, stderr
log4j.logger.kafka.server.KafkaRaftServer=INFO
log4j.appender.stderr=org.apache.log4j.ConsoleAppender
log4j.appender.stderr.target=System.err
log4j.appender.stderr.layout=org.apache.log4j.PatternLayout
log4j.appender.stderr.layout.ConversionPattern=%d{HH:mm:ss.SSS} %p %c{1}: %m%n
`;

export const SLF4J = 'org.slf4j:slf4j-reload4j:1.7.36';
const TEST_KIT = ['kafka-test-common-runtime', 'kafka-test-common-internal-api'];
const CLIENTS = ['kcat', 'java', 'python', 'node'] as const;

export type PackageName =
  | (typeof CLIENTS)[number]
  | 'frameworks'
  | 'debezium'
  | 'flink'
  | 'franz'
  | 'goReaders'
  | 'pythonReaders'
  | 'brokerTests'
  | 'clientTests'
  | 'streamsTests';

const PACKAGES: Readonly<Record<PackageName, Package>> = {
  kcat: { folder: 'kcat', commands: [], check: ['kcat', '-V'] },
  java: jars(`kafka-${KAFKA}`, [
    ...ofKafka(KAFKA, 'kafka-clients', 'kafka-tools', 'kafka_2.13'),
    SLF4J,
  ]),
  frameworks: jars(`frameworks-${FRAMEWORKS}`, [
    ...ofKafka(
      FRAMEWORKS,
      'kafka-streams',
      'kafka-streams-examples',
      'connect-runtime',
      'connect-file',
      'connect-mirror',
    ),
    SLF4J,
  ]),
  debezium: jars(`debezium-${DEBEZIUM}`, [`io.debezium:debezium-connector-postgres:${DEBEZIUM}`]),
  flink: jars(`flink-${FLINK}-${FLINK_KAFKA}`, [
    `org.apache.flink:flink-clients:${FLINK}`,
    `org.apache.flink:flink-connector-base:${FLINK}`,
    `org.apache.flink:flink-connector-datagen:${FLINK}`,
    `org.apache.flink:flink-connector-kafka:${FLINK_KAFKA}`,
    SLF4J,
  ]),
  brokerTests: testJars(KAFKA, [
    ...TEST_KIT,
    'kafka-tools:test',
    ...['clients', 'server-common', 'server', 'metadata', 'group-coordinator'].map(
      (name) => `kafka-${name}:test-fixtures`,
    ),
  ]),
  // Later releases have moved these tests to other modules.
  clientTests: testJars('4.0.2', [...TEST_KIT, 'kafka-metadata:test']),
  streamsTests: testJars('3.9.2', ['kafka-streams:test', 'kafka-streams-test-utils']),
  franz: {
    folder: `franz-go-${FRANZ_GO}`,
    commands: [
      ['go', 'mod', 'init', 'tests'],
      ['go', 'get', `github.com/twmb/franz-go@${FRANZ_GO}`],
      ['go', 'test', '-c', '-mod=mod', 'github.com/twmb/franz-go/pkg/kgo'],
    ],
  },
  goReaders: {
    folder: `go-readers-${FRANZ_GO}-0.4.51-1.63.0`,
    commands: [
      ['go', 'mod', 'init', 'readers'],
      ['go', 'get', `github.com/twmb/franz-go/pkg/kgo@${FRANZ_GO}`],
      ['go', 'get', 'github.com/segmentio/kafka-go@v0.4.51', 'github.com/IBM/sarama@v1.63.0'],
    ],
  },
  pythonReaders: {
    folder: 'python-readers-3.0.13-0.15.0',
    commands: [
      ['python3', '-m', 'venv', 'venv'],
      ['venv/bin/pip', 'install', '--quiet', 'kafka-python==3.0.13', 'aiokafka==0.15.0'],
    ],
  },
  python: {
    folder: 'python-2.16.2',
    commands: [
      ['python3', '-m', 'venv', 'venv'],
      ['venv/bin/pip', 'install', '--quiet', 'confluent-kafka==2.16.2'],
    ],
  },
  node: {
    folder: 'node-2.2.4-2.20.0',
    files: { 'package.json': '{}' },
    commands: [
      ['npm', 'install', '--no-audit', '--no-fund', 'kafkajs@2.2.4', '@platformatic/kafka@2.20.0'],
    ],
  },
};

/** @param artifacts - Each may end with `:classifier`. */
function ofKafka(version: string, ...artifacts: string[]): string[] {
  return artifacts.map((each) =>
    ['org.apache.kafka', ...each.split(':').toSpliced(1, 0, version)].join(':'),
  );
}

/** Kafka's own tests. Maven does not pass on the dependencies of a test jar. */
function testJars(version: string, artifacts: readonly string[]): Package {
  return jars(`tests-${version}`, [
    ...ofKafka(version, 'kafka_2.13', 'kafka_2.13:test', 'kafka-tools', 'kafka-streams'),
    ...ofKafka(version, 'kafka-clients:test', 'kafka-server-common:test', ...artifacts),
    'org.junit.jupiter:junit-jupiter:5.14.4',
    'org.junit.jupiter:junit-jupiter-api:5.14.4',
    'org.junit.platform:junit-platform-commons:1.14.4',
    'org.junit.platform:junit-platform-launcher:1.14.4',
    'org.mockito:mockito-junit-jupiter:5.20.0',
    'org.hamcrest:hamcrest:3.0',
    'org.javassist:javassist:3.30.2-GA',
    'org.bouncycastle:bcpkix-jdk18on:1.78.1',
    SLF4J,
  ]);
}

/** @param coordinates - Maven's `group:artifact:version[:classifier]`. */
export function jars(folder: string, coordinates: readonly string[]): Package {
  const dependencies = coordinates.map((each) => {
    const [group = '', artifact = '', version = '', classifier = ''] = each.split(':');
    const name = `<groupId>${group}</groupId><artifactId>${artifact}</artifactId>`;
    const variant = `<version>${version}</version><classifier>${classifier}</classifier>`;
    return `<dependency>${name}${variant}</dependency>`;
  });
  const pom = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>walrus</groupId><artifactId>jars</artifactId><version>1</version>
  <dependencies>${dependencies.join('\n')}</dependencies>
</project>`;
  return {
    folder,
    files: { 'pom.xml': pom, 'log4j.properties': LOGGING },
    commands: [['mvn', '-B', '-q', 'dependency:copy-dependencies', '-DoutputDirectory=lib']],
    check: ['javac', '-version'],
  };
}

/** The folder of each client that is there. */
export type Installed = { readonly [Each in (typeof CLIENTS)[number]]?: string };

/**
 * @param skipped - Is told what is left out, and why.
 * @param names - What is wanted.
 */
export function install(
  cache: string,
  skipped: (name: string, why: string) => void,
  names: readonly PackageName[] = CLIENTS,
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

/** Installs one package. @returns its folder. @throws {Error} when it is unavailable. */
export function installOne(cache: string, name: PackageName): string {
  return installPackage(cache, PACKAGES[name]);
}

/** Installs a package that is not listed here, like {@link installOne}. */
export function installPackage(cache: string, wanted: Package): string {
  const folder = path.join(cache, wanted.folder);
  const problem = fetchOnce(folder, wanted) ?? run(folder, wanted.check ?? []);
  if (problem !== null) throw new Error(`cannot install ${wanted.folder}: ${problem}`);
  return folder;
}

/** Starts a JVM with Kafka on its class path, tuned for a short life on few cores. */
export function javaCommand(folder: string, shadows: readonly string[] = []): string[] {
  const classPath = [...shadows, folder, path.join(folder, 'lib/*')].join(path.delimiter);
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
