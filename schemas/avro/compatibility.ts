/**
 * Decides whether a reader's type can read a writer's. It visits each pair of types once, and
 * then passes failures up to the pairs that depend on them. A cycle without a failure is readable.
 * Nothing recurses, because names can chain thousands of records.
 */
import { innerMap } from '../../base/innerMap.ts';
import { INCOMPATIBILITY_COUNT_MAX } from '../../base/schemas/limits.ts';
import { shorten } from '../document/messages.ts';
import type { Direction, Incompatibility } from '../format.ts';
import { explainMismatch } from './explain.ts';
import { countParts, resolve } from './resolution.ts';
import type { Mismatch } from './resolution.ts';
import { isNamed, ROOT_PATH } from './types.ts';
import type { AvroType } from './types.ts';

/** Of pairs, fields and symbols. Two versions of the largest schema take less than half of it. */
const STEP_COUNT_MAX = 500_000;

const TOO_COMPLEX = {
  problem: 'the schemas have too many combinations of types to compare',
  remedy: 'give the types within a union distinct names and aliases',
};

interface Comparison {
  readonly reader: AvroType;
  readonly writer: AvroType;
  readonly dependents: Comparison[];
  children: readonly { readonly step: string; readonly comparison: Comparison }[];
  mismatches: readonly Mismatch[];
  /** How many more children must fail before this comparison does. */
  failuresLeft: number;
}

export function findAvroIncompatibilities(
  newType: AvroType,
  oldType: AvroType,
  direction: Direction,
): Incompatibility[] {
  const path = isNamed(newType) ? newType.name : ROOT_PATH;
  const [reader, writer] = direction === 'backward' ? [newType, oldType] : [oldType, newType];
  const comparisons = compareAll(reader, writer, direction);
  const root = comparisons?.[0];
  if (comparisons === null || root === undefined) return [{ path: shorten(path), ...TOO_COMPLEX }];
  const failed = findFailures(comparisons);
  return failed.has(root) ? report({ root, path, failed }, direction) : [];
}

/** Returns every pair that the given one depends on, after that one; null if there are too many. */
function compareAll(reader: AvroType, writer: AvroType, direction: Direction): Comparison[] | null {
  const comparisons: Comparison[] = [];
  const byTypes = new Map<AvroType, Map<AvroType, Comparison>>();
  const findOrAdd = (pair: { reader: AvroType; writer: AvroType }): Comparison => {
    const byWriter = innerMap(byTypes, pair.reader);
    const known = byWriter.get(pair.writer);
    if (known !== undefined) return known;
    const added = newComparison(pair.reader, pair.writer);
    byWriter.set(pair.writer, added);
    comparisons.push(added);
    return added;
  };
  findOrAdd({ reader, writer });
  let stepCount = 0;
  // The loop also reaches the comparisons that it adds.
  for (const each of comparisons) {
    const { mismatches, pairs, isChoice = false } = resolve(each.reader, each.writer, direction);
    stepCount += pairs.length + Math.max(countParts(each.reader), countParts(each.writer));
    if (stepCount > STEP_COUNT_MAX) return null;
    each.mismatches = mismatches;
    each.failuresLeft = isChoice ? pairs.length : 1;
    each.children = pairs.map((pair) => ({ step: pair.step, comparison: findOrAdd(pair) }));
    for (const { comparison } of each.children) comparison.dependents.push(each);
  }
  return comparisons;
}

function newComparison(reader: AvroType, writer: AvroType): Comparison {
  return {
    reader,
    writer,
    dependents: [],
    children: [],
    mismatches: [],
    failuresLeft: 1,
  };
}

function findFailures(comparisons: readonly Comparison[]): Set<Comparison> {
  const failed = new Set(comparisons.filter(({ mismatches }) => mismatches.length > 0));
  for (const { dependents } of failed) {
    for (const dependent of dependents) {
      dependent.failuresLeft -= 1;
      if (dependent.failuresLeft === 0) failed.add(dependent);
    }
  }
  return failed;
}

interface Failure {
  readonly root: Comparison;
  readonly path: string;
  readonly failed: ReadonlySet<Comparison>;
}

/** Explains each mismatch once, under its shortest path. */
function report({ root, path, failed }: Failure, direction: Direction): Incompatibility[] {
  const found: Incompatibility[] = [];
  const paths = new Map([[root, path]]);
  for (const [{ mismatches, children }, prefix] of paths) {
    for (const mismatch of mismatches) {
      const fullPath = 'field' in mismatch ? `${prefix}.${mismatch.field}` : prefix;
      found.push({ path: shorten(fullPath), ...explainMismatch(mismatch, direction) });
      if (found.length === INCOMPATIBILITY_COUNT_MAX) return found;
    }
    for (const { step, comparison } of children) {
      if (failed.has(comparison) && !paths.has(comparison)) paths.set(comparison, prefix + step);
    }
  }
  return found;
}
