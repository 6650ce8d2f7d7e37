/**
 * Advice for a schema registry whose topic ends with an offset gap. Karapace is ready once it has
 * read the offset before the high watermark, and in a gap there is no such record.
 */

/** The default in Karapace and in Confluent's registry. It has one partition. */
export const SCHEMAS_TOPIC = '_schemas';

const PRODUCE = `walrus produce ${SCHEMAS_TOPIC} --format json`;

/** A registry applies a repeated record without a change. */
export const REPEAT_SCHEMA_COMMAND = `walrus consume ${SCHEMAS_TOPIC} --json | tail -n 1 | ${PRODUCE}`;

/** For a topic without a record to repeat. Registries ignore this one. */
export const NOOP_SCHEMA_COMMAND = `echo '{"key":"{\\"keytype\\":\\"NOOP\\",\\"magic\\":0}","value":null}' | ${PRODUCE}`;

export const SCHEMA_GAP_EFFECT = `Karapace accepts no new schema until a record follows the offset gap in ${SCHEMAS_TOPIC}`;

export const SCHEMA_ID_WARNING =
  'If its latest schemas were lost, it then reuses their ids, and records with those ids are decoded with the wrong schema. ' +
  'To keep their ids, register the lost schemas in their original order, before any other (docs/backup.md)';

/** Returns the advice for a report, if the registry's topic is among those that get a gap. */
export function listSchemaGapAdvice(gapped: readonly { readonly topic: string }[]): string[] {
  if (!gapped.some(({ topic }) => topic === SCHEMAS_TOPIC)) return [];
  return [
    `${SCHEMA_GAP_EFFECT}. ${SCHEMA_ID_WARNING}. Once the topic accepts writes, repeat its last record: ${REPEAT_SCHEMA_COMMAND}`,
  ];
}
