/** Compares this checkout, which is the first side, with Kafka. Pure. */
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { spreadOf } from '../stats.ts';
import { isWithinNoise } from './levelRates.ts';
import { ROWS, isTimed, operationOf, unitOf } from './rows.ts';
import type { Row, SideResults } from './rows.ts';

/** The rows that run on both sides. */
const COMPARED_ROWS = ROWS.filter((row) => row.isOfOneNode !== true && row.load !== 'failover');

type Measure = 'values' | 'p99Ms' | 'threadMicros';

/** A side on which the row failed has NaN. */
export interface Comparison {
  readonly row: Row;
  readonly unit: string;
  readonly walrus: number;
  readonly kafka: number;
  /** Above 1, Walrus is faster. */
  readonly ratio: number;
  readonly ahead: 'Walrus' | 'Kafka' | 'level' | 'failed';
}

/** Compares one measure in each row that has it. */
export function compareRows(sides: readonly SideResults[], measure: Measure): Comparison[] {
  const kafkaSide = sides.find(({ name }) => name === KAFKA_NAME);
  return COMPARED_ROWS.filter((row) => measure !== 'p99Ms' || isTimed(row)).map((row) => {
    const valuesOf = (side?: SideResults): number[] =>
      [side?.rows[row.name]?.[measure] ?? []].flat();
    const ours = valuesOf(sides[0]);
    const theirs = valuesOf(kafkaSide);
    const walrus = spreadOf(ours).median;
    const kafka = spreadOf(theirs).median;
    const isRate = measure === 'values' && !isTimed(row);
    const ratio = isRate ? walrus / kafka : kafka / walrus;
    const units = {
      values: unitOf(row),
      p99Ms: 'ms, p99',
      threadMicros: `µs per ${operationOf(row)}`,
    };
    const ahead = isWithinNoise(ours, theirs) ? 'level' : winnerOf(ratio);
    return { row, unit: units[measure], walrus, kafka, ratio, ahead };
  });
}

function winnerOf(ratio: number): Comparison['ahead'] {
  if (Number.isNaN(ratio)) return 'failed';
  return ratio > 1 ? 'Walrus' : 'Kafka';
}
