/** Reads a node's settings from its flags, its environment and its configuration file. */
import os from 'node:os';
import process from 'node:process';
import { WalrusError } from '../../base/errors.ts';
import { commandFlags, resolveConfig } from '../../node/config/config.ts';
import type { ConfigInput } from '../../node/config/config.ts';
import { memoryLimitBytes } from '../../node/io/process/containerMemory.ts';
import { fileProblem } from '../../client/io/userFile.ts';

/** Returns the settings, with what is wrong with them. */
export async function readNodeConfig(
  argv: readonly string[],
  env = process.env,
  options: Pick<ConfigInput, 'cpuCount' | 'purpose'> = {},
): Promise<ReturnType<typeof resolveConfig>> {
  const input = { argv, env };
  return resolveConfig({
    ...input,
    memoryLimitBytes: memoryLimitBytes(),
    // It decides the default of I/O threads, which are tested only on Linux.
    cpuCount: process.platform === 'linux' ? os.availableParallelism() : 1,
    ...options,
    ...(await fileOf(commandFlags(input).configPath)),
  });
}

async function fileOf(
  path: string | undefined,
): Promise<{ file?: { path: string; content: string } }> {
  if (path === undefined) return {};
  try {
    const { readUserText } = await import('../../client/io/userText.ts');
    return { file: { path, content: await readUserText(path) } };
  } catch (error) {
    const message = `Cannot read the configuration file ${path}: ${fileProblem(error)}`;
    throw new WalrusError('INVALID_CONFIG', message, { cause: error });
  }
}
