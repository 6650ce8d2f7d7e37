/** Runs the code blocks of docs/kafka-migration.md in a shell, with this test's addresses. */
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../../base/assert.ts';
import { WALRUS } from '../../launcher/nodeProcess.ts';
import { ClientProcess, outputOf } from '../clientProcess.ts';
import { javaCommand } from '../install.ts';
import type { Site } from './site.ts';

const ROOT = path.resolve(import.meta.dirname, '../../..');
const TOOLS = 'org.apache.kafka.tools';

export class MigrationGuide {
  readonly #site: Site;
  readonly #prelude: string;
  readonly #blocks: readonly string[];
  readonly #unused: Set<string>;

  constructor(site: Site, kafka: string, walrus: string) {
    this.#site = site;
    const page = fs.readFileSync(path.join(ROOT, 'docs/kafka-migration.md'), 'utf8');
    // The last section has a trial of its own.
    const [guide = ''] = page.split('\n## MirrorMaker 2\n');
    this.#blocks = [...guide.matchAll(/^( *)```\w+\n(.*?)\n\1```/gms)].map(
      ([, indent = '', code = '']) =>
        code.replace(new RegExp(`^${indent}`, 'gm'), '').replaceAll('kafka:9092', kafka),
    );
    this.#unused = new Set(this.#blocks);
    const java = javaCommand(site.run.installed.java);
    const programs = {
      walrus: [process.execPath, WALRUS],
      python3: [path.join(site.folder('python'), 'venv/bin/python')],
      'kafka-acls.sh': [...java, `${TOOLS}.AclCommand`],
      'kafka-consumer-groups.sh': [...java, `${TOOLS}.consumer.group.ConsumerGroupCommand`],
    };
    fs.mkdirSync(site.file('bin'));
    for (const [name, words] of Object.entries(programs))
      fs.writeFileSync(site.file(`bin/${name}`), `#!/bin/sh\nexec '${words.join("' '")}' "$@"\n`, {
        mode: 0o755,
      });
    // In the script, because the shell's startup files may put another python3 first.
    this.#prelude = `cd '${site.directory}'; export PATH="$PWD/bin:$PATH" WALRUS_ADDR=${walrus}`;
  }

  /** The blocks that the test has not asked for. */
  get unused(): string[] {
    return [...this.#unused];
  }

  /** Returns the first block with this text. */
  block(text: string): string {
    const block = assertDefined(
      this.#blocks.find((each) => each.includes(text)),
      `The guide has a block with ${text}`,
    );
    this.#unused.delete(block);
    return block;
  }

  /** Runs that block. @returns its output. @throws {Error} unless every command succeeds. */
  follow(text: string): Promise<string> {
    return this.shell(this.block(text));
  }

  /** The same for any script. */
  async shell(script: string): Promise<string> {
    const log = this.#site.file('commands.log');
    fs.appendFileSync(log, `$ ${script}\n`);
    return (await outputOf(this.#command(`{\n${script}\n} | tee -a commands.log`), log)).join('\n');
  }

  /** Runs a script whose last command must exit with 1. @returns its output. */
  failing(script: string): Promise<string> {
    return this.shell(`code=0; ${script} || code=$?; test $code = 1`);
  }

  startWorker(): ClientProcess {
    return new ClientProcess(
      this.#command(`exec ${this.block('mirror run')}`),
      this.#site.file('worker.log'),
      () => undefined,
    );
  }

  #command(script: string): string[] {
    return ['bash', '-eo', 'pipefail', '-c', `${this.#prelude}\n${script}`];
  }
}
