/** Help texts and docs/reference/cli.md, made from the table of commands. Pure. */
import type { Command, CommandEntry, FlagSpec } from '../command.ts';
import { EXIT, EXIT_MEANINGS } from './output.ts';
import { GLOBAL_FLAGS } from '../parsing/parse.ts';

/** `walrus topic create NAME [flags]`. */
export function usageOf(command: Command): string {
  const [first] = command.args;
  if (first?.followsDashes === true) return `walrus ${command.name} [flags] [-- ${first.name}...]`;
  const args = command.args.map(({ name, isOptional, isList }) => {
    const shown = isList === true ? `${name}...` : name;
    return isOptional === true ? `[${shown}]` : shown;
  });
  return ['walrus', command.name, ...args, '[flags]'].join(' ');
}

function flagRows(flags: Readonly<Record<string, FlagSpec>>): [string, string][] {
  return Object.entries(flags).map(([name, spec]) => {
    const choices = spec.choices === undefined ? '' : ` One of ${spec.choices.join(', ')}.`;
    const standard = spec.default === undefined ? '' : ` Default: ${spec.default}.`;
    const value = spec.value === undefined ? '' : ` ${spec.value}`;
    const short = spec.short === undefined ? '' : `-${spec.short}, `;
    const alias = spec.alias === undefined ? '' : ` Alias: --${spec.alias}.`;
    return [`${short}--${name}${value}`, `${spec.description}${choices}${standard}${alias}`];
  });
}

function columns(rows: readonly (readonly [string, string])[]): string[] {
  const width = Math.max(...rows.map(([left]) => left.length));
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`);
}

/** The help of one command. */
export function commandHelp(command: Command): string {
  const lines = [command.summary, '', `Usage: ${usageOf(command)}`];
  if (command.args.length > 0) {
    lines.push('', ...columns(command.args.map(({ name, description }) => [name, description])));
  }
  lines.push('', 'Flags:', ...columns(flagRows({ ...command.flags, ...GLOBAL_FLAGS })));
  if (command.notes !== undefined) lines.push('', ...command.notes);
  return `${lines.join('\n')}\n`;
}

/** Lists commands under their headings. */
export function overview(commands: readonly CommandEntry[]): string {
  const lines = ['Usage: walrus COMMAND [arguments] [flags]'];
  for (const [heading, entries] of Map.groupBy(commands, (command) => command.heading)) {
    lines.push('', `${heading}:`, ...columns(entries.map(({ name, summary }) => [name, summary])));
  }
  lines.push('', 'Run walrus COMMAND --help for details, or walrus --version for the version.');
  lines.push('Run walrus docs for the manual, or walrus docs docs/backup.md for one page.');
  return `${lines.join('\n')}\n`;
}

const DESTRUCTIVE_COMMANDS = `## Destructive commands

These commands first check, for up to five seconds, whether they affect an application that you may describe. If they do, or if the check fails, they print a warning.
On a terminal they then ask, and exit with 1 unless you answer \`y\` within five minutes. They continue without asking if you pass \`--yes\` or \`--json\`, redirect any standard stream, or set \`$CI\`.

| command | warns of |
|---|---|
| \`topic delete\` | queues, and groups with members or unread records |
| \`topic delete-records\` | groups and queues that have not read those records |
| \`topic alter\` that lowers the retention or turns on compaction | groups and queues that may lose unread records; with \`--defaults\`, existing topics |
| \`queue delete\`, \`queue reset\` | locked and failed records; for a deletion, also the backlog |
| \`user delete\` | clients that are connected as the user |
| \`acl remove\` | deny ACLs, whose removal can widen access |
`;

/** docs/reference/cli.md. */
export function cliDocument(commands: readonly Command[]): string {
  const sections = Map.groupBy(commands, ({ heading }) => heading);
  const lines = [
    '# CLI reference',
    '',
    'Generated from `cli/commands.ts`. To install `walrus`, see [install.md](../install.md).',
    '',
    ...[...sections].map(([heading, entries]) => `- ${heading}: ${entries.map(link).join(', ')}`),
    '',
    '## Global flags',
    '',
    ...flagTable(GLOBAL_FLAGS),
    'Commands that use the admin API, such as `doctor`, `drain` and `cluster backup`, read the [admin token](../security.md#admin-token) from `$WALRUS_ADMIN_TOKEN`, `$WALRUS_ADMIN_TOKEN_FILE` or the context.',
    '',
    DESTRUCTIVE_COMMANDS,
    '## Exit codes',
    '',
    '| code | meaning |',
    '|---|---|',
    ...Object.entries(EXIT).map(
      ([name, code]) => `| ${code} | ${EXIT_MEANINGS[name as keyof typeof EXIT]} |`,
    ),
    '',
  ];
  for (const [heading, entries] of sections) lines.push(`## ${heading}`, '', ...section(entries));
  return `${lines.join('\n').trimEnd()}\n`;
}

function link({ name }: Command): string {
  return `[${name}](#${name.replaceAll(' ', '-')})`;
}

/** A flag that several commands of a section share is described once, and so is a note of all. */
function section(commands: readonly Command[]): string[] {
  const [first, ...others] = commands;
  const common = (first?.notes ?? []).filter(
    (note) => others.length > 0 && others.every(({ notes = [] }) => notes.includes(note)),
  );
  const entries = commands.flatMap((command, index) => {
    const { name, summary, args } = command;
    const lines = [`### ${name}`, '', summary, '', '```', usageOf(command), '```', ''];
    for (const each of args) lines.push(`- \`${each.name}\`: ${each.description}`);
    if (args.length > 0) lines.push('');
    return [
      ...lines,
      ...flagLines(command, commands.slice(0, index)),
      ...(command.notes ?? []).flatMap((note) => (common.includes(note) ? [] : [note, ''])),
    ];
  });
  return [...common.flatMap((note) => [note, '']), ...entries];
}

function flagLines({ flags }: Command, earlier: readonly Command[]): string[] {
  const bySource = Map.groupBy(Object.entries(flags), ([name, spec]) =>
    earlier.find((other) => other.flags[name] === spec),
  );
  const lines = flagTable(Object.fromEntries(bySource.get(undefined) ?? []));
  for (const [source, shared] of bySource) {
    const names = shared.map(([name]) => `\`--${name}\``).join(', ');
    if (source !== undefined) lines.push(`As for ${link(source)}: ${names}.`, '');
  }
  return lines;
}

function flagTable(flags: Readonly<Record<string, FlagSpec>>): string[] {
  const rows = flagRows(flags);
  if (rows.length === 0) return [];
  const cells = rows.map(([left, right]) => `| \`${left}\` | ${right.replaceAll('|', '\\|')} |`);
  return ['| flag | meaning |', '|---|---|', ...cells, ''];
}
