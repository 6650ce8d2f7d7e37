/** `walrus node`: runs one node in this process. */
import process from 'node:process';
import { isWalrusError } from '../../base/errors.ts';
import {
  commandFlags,
  describeConfig,
  printConfig,
  type ConfigPurpose,
  type ResolvedConfig,
} from '../../node/config/config.ts';
import { SETTING_NAMES, flagsOf, settingOf } from '../../node/config/settings.ts';
import type { CommandBody } from '../command.ts';
import { EXIT } from '../output/output.ts';
import { readNodeConfig } from '../input/nodeConfig.ts';
import type { Output } from '../output/output.ts';

export const node: CommandBody = {
  endsBySignal: true,
  args: [],
  flags: {},
  isRaw: true,
  // The usual advice needs a running node.
  hints: {
    DISK_FULL:
      'free some space on the volume of the data directory, or enlarge it, and start again',
    DISK_FAILED: 'see docs/disaster-recovery.md#a-disk-that-cannot-be-used',
  },
  notes: [
    'See docs/reference/configuration.md. Precedence: flags, environment variables (`WALRUS_...`), `--config FILE`, defaults. `--print-config` prints each setting with its source and exits.',
  ],
  async run(context) {
    // It belongs to the output (dispatch.ts).
    const argv = context.args.filter((word) => word !== '--json');
    const input = { argv, env: process.env };
    const command = commandFlags(input);
    if (command.shouldHelp) {
      context.output.result(SETTING_NAMES, settingsHelp());
      return undefined;
    }
    const config = await nodeConfigOf(argv, context.output, 'run');
    if (config === null) return EXIT.usage;
    if (command.shouldPrintConfig) {
      context.output.result(describeConfig(config), printConfig(config).trimEnd());
      await warnOfTokenFile(config.settings.adminTokenFile, context.output);
      return undefined;
    }
    // Only a running node needs the other modules.
    const { serveNode } = await import('../serveNode.ts');
    await serveNode(config.settings, context.signal);
    return EXIT.ok;
  },
};

/** Resolves the settings of a node. @returns null after printing what is wrong with them. */
export async function nodeConfigOf(
  argv: readonly string[],
  output: Output,
  purpose: ConfigPurpose,
): Promise<ResolvedConfig | null> {
  const config = await readNodeConfig(argv, process.env, { purpose });
  for (const error of config.errors) output.error(error);
  return config.errors.length === 0 ? config : null;
}

/** It is only a warning, because settings can be checked on a machine that lacks the secrets. */
async function warnOfTokenFile(file: string, output: Output): Promise<void> {
  if (file === '') return;
  const { readAdminTokens } = await import('../../client/io/adminToken.ts');
  try {
    readAdminTokens(file);
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    output.warn(`a node would not start here. ${error.message}`);
  }
}

function settingsHelp(): string[] {
  const lines = ['Usage: walrus node [--config FILE] [--print-config] [flags]', ''];
  for (const name of SETTING_NAMES) {
    const setting = settingOf(name);
    lines.push(
      `  --${flagsOf(name)[0] ?? name}  ${setting.range}; default ${setting.format(setting.default) || 'empty'}`,
    );
    lines.push(`      ${setting.description}`);
  }
  return lines;
}
