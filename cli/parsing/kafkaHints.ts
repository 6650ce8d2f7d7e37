/** Tells users of Kafka's command-line tools what to type instead. Pure. */
import type { Command } from '../command.ts';

/** Kafka's flag, and our flag with its value. */
const FLAGS = new Map<string, readonly [name: string, value: string]>([
  ['--from-beginning', ['from', 'earliest']],
  ['--offset', ['from', 'OFFSET']],
  ['--to-earliest', ['to', 'earliest']],
  ['--to-latest', ['to', 'latest']],
  ['--to-offset', ['to', 'OFFSET']],
  ['--to-datetime', ['to', 'TIME']],
]);
const ARGUMENTS = new Map([
  ['--topic', 'TOPIC'],
  ['--group', 'GROUP'],
]);

/** Our commands, by Kafka's tool without its `kafka-`. */
export const KAFKA_TOOLS: ReadonlyMap<string, string> = new Map([
  ['acls', 'acl'],
  ['configs', 'topic alter'],
  ['console-consumer', 'consume'],
  ['console-producer', 'produce'],
  ['consumer-groups', 'group'],
  ['topics', 'topic'],
]);

/** Returns advice if a flag is Kafka's and the command has an equivalent. */
export function kafkaFlagHint(
  { flags, args = [] }: Pick<Command, 'flags'> & Partial<Pick<Command, 'args'>>,
  given: string,
): string | undefined {
  const ours = FLAGS.get(given);
  if (ours !== undefined && Object.hasOwn(flags, ours[0])) return `use --${ours.join(' ')}`;
  if (given === '--execute' && Object.hasOwn(flags, 'dry-run'))
    return 'omit it, as the change applies unless you pass --dry-run';
  const argument = ARGUMENTS.get(given);
  if (argument === undefined || !args.some(({ name }) => name.startsWith(argument)))
    return undefined;
  return `pass ${argument} as an argument`;
}
