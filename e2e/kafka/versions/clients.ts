/**
 * The clients of the `versions` suite, and how each is installed.
 *
 * A program gets `SERVERS GROUP RACK TOPIC...`, where the rack may be empty. It reads the topics
 * from their start, and prints `read TOPIC VALUE PARTITION OFFSET`. If that loop ends, it prints
 * `crashed` and starts another consumer. For each input line `TOPIC VALUE...` it sends records
 * whose key is their value, and prints `acked TOPIC VALUE` or `failed TOPIC VALUE`. All other
 * settings are the client's defaults.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { outputOf } from '../clientProcess.ts';
import { PROGRAMS } from '../groupClients.ts';
import { SLF4J, installPackage, jars, javaCommand } from '../install.ts';

const HASH_LENGTH = 12;
/** The newest Python for which confluent-kafka 2.0.2 has wheels. */
const PYTHON = 'python3.11';

/** Installs and builds one version. @returns the command of its program. */
type Prepare = (cache: string, client: ClientVersion) => Promise<string[]> | string[];

interface Library {
  /** The newest, those of about one and three years before, and any with a known weakness. */
  readonly versions: readonly string[];
  /** These also run with a rack. */
  readonly rackVersions?: readonly string[];
  readonly prepare: Prepare;
}

export interface ClientVersion {
  /** Also the prefix of its groups and topics. */
  readonly name: string;
  readonly library: string;
  readonly version: string;
  readonly hasRack: boolean;
  readonly prepare: Prepare;
}

const LIBRARIES: Readonly<Record<string, Library>> = {
  java: { versions: ['4.4.0', '4.1.1', '3.6.1'], rackVersions: ['3.6.1'], prepare: prepareJava },
  librdkafka: {
    // 2.4 to 2.6 accept a new leader only with a new epoch.
    versions: ['2.16.2', '2.13.0', '2.6.1', '2.3.0'],
    rackVersions: ['2.16.2', '2.6.1', '2.0.2'],
    prepare: fromPyPi('confluent-kafka'),
  },
  'franz-go': {
    versions: ['1.22.5', '1.20.6', '1.15.3'],
    rackVersions: ['1.22.5', '1.18.1'],
    prepare: fromGoModule('github.com/twmb/franz-go/pkg/kgo'),
  },
  sarama: {
    versions: ['1.62.0', '1.46.3', '1.42.1'],
    rackVersions: ['1.62.0'],
    prepare: fromGoModule('github.com/IBM/sarama'),
  },
  'kafka-go': {
    versions: ['0.4.51', '0.4.49', '0.4.47'],
    prepare: fromGoModule('github.com/segmentio/kafka-go'),
  },
  'kafka-python': { versions: ['3.0.13', '2.3.0', '2.0.2'], prepare: fromPyPi('kafka-python') },
  // Its last release is from 2023.
  kafkajs: { versions: ['2.2.4'], rackVersions: ['2.2.4'], prepare: fromNpm('kafkajs') },
  // Its first release is from 2025.
  platformatic: { versions: ['2.15.0', '1.22.0'], prepare: fromNpm('@platformatic/kafka') },
};

export const CLIENT_VERSIONS: readonly ClientVersion[] = Object.entries(LIBRARIES).flatMap(
  ([library, { versions, rackVersions = [], prepare }]) =>
    [...versions, ...rackVersions].map((version, index) => {
      const hasRack = index >= versions.length;
      const name = `${library}-${version}${hasRack ? '-rack' : ''}`;
      return { name, library, version, hasRack, prepare };
    }),
);

function findSource(file: string): string {
  return path.join(PROGRAMS, 'versions', file);
}

/** Compiles a program again only when its sources have changed. @returns the output's path. */
async function buildOnce(
  folder: string,
  files: readonly string[],
  compile: (output: string) => string[],
): Promise<string> {
  const sources = files.map(findSource);
  const hash = createHash('sha256');
  for (const source of sources) hash.update(fs.readFileSync(source));
  const output = path.join(folder, `loop-${hash.digest('hex').slice(0, HASH_LENGTH)}`);
  if (fs.existsSync(output)) return output;
  await outputOf([...compile(`${output}.new`), ...sources], path.join(folder, 'build.log'));
  fs.renameSync(`${output}.new`, output);
  return output;
}

async function prepareJava(cache: string, { version }: ClientVersion): Promise<string[]> {
  const coordinates = [`org.apache.kafka:kafka-clients:${version}`, SLF4J];
  const folder = installPackage(cache, jars(`java-client-${version}`, coordinates));
  const javac = ['javac', '-cp', path.join(folder, 'lib/*'), '-d'];
  const classes = await buildOnce(folder, ['Loop.java'], (output) => [...javac, output]);
  return [...javaCommand(folder, [classes]), 'Loop'];
}

function fromPyPi(distribution: string): Prepare {
  return (cache, { library, version }) => {
    const pip = [PYTHON, '-m', 'pip', 'install', '--quiet', '--only-binary', ':all:'];
    const folder = installPackage(cache, {
      folder: `${PYTHON}-${distribution}-${version}`,
      commands: [[...pip, '--target', '.', `${distribution}==${version}`]],
    });
    return [PYTHON, findSource('loop.py'), folder, library];
  };
}

function fromNpm(packageName: string): Prepare {
  return (cache, { library, version }) => {
    const folder = installPackage(cache, {
      folder: `${library}-${version}`,
      files: { 'package.json': '{}' },
      commands: [['npm', 'install', '--no-audit', '--no-fund', `${packageName}@${version}`]],
    });
    return [process.execPath, findSource('loop.mjs'), folder, library];
  };
}

function fromGoModule(importPath: string): Prepare {
  return async (cache, { library, version }) => {
    const folder = installPackage(cache, {
      folder: `go-${library}-${version}`,
      commands: [
        ['go', 'mod', 'init', 'loop'],
        ['go', 'get', `${importPath}@v${version}`],
      ],
    });
    const go = ['go', 'build', '-C', folder, '-o'];
    return [await buildOnce(folder, ['loop.go', `${library}.go`], (output) => [...go, output])];
  };
}
