/**
 * Proves that a reader's schema accepts every value of a writer's. It may fail to prove something
 * true, but what it proves holds.
 *
 * A check first tries the writer as a whole, and only then splits it into cases. A check that meets
 * itself again assumes success. That is sound because the loader rejects endless cycles, so the
 * second check is about a part of the first one's value.
 */
import { INCOMPATIBILITY_COUNT_MAX } from '../../base/schemas/limits.ts';
import { checkArray, hasNoArray } from './arrayRules.ts';
import { BranchRules } from './branchRules.ts';
import { Context } from './context.ts';
import type { Mismatch, Prover } from './mismatch.ts';
import { checkObject, hasNoObject } from './objectRules.ts';
import { checkNumber, checkString, checkValues, hasNoNumber } from './scalarRules.ts';
import { ANY, kindOf } from './subschema.ts';
import type { Kind, Subschema } from './subschema.ts';
import type { Writer } from './writer.ts';

export class InclusionProver implements Prover {
  readonly context: Context;
  readonly #branchRules: BranchRules;
  readonly #results = new Map<string, readonly Mismatch[]>();
  /** The checks that are running, and whether another one has assumed their success. */
  readonly #running = new Map<string, boolean>();
  /** The keys of successful checks, in order. */
  readonly #proven: string[] = [];
  readonly #emptiness = new Map<string, boolean>();

  constructor(isLenient = false) {
    this.context = new Context(isLenient);
    this.#branchRules = new BranchRules(this);
  }

  check(writer: Writer, reader: Subschema): readonly Mismatch[] {
    const { budget, sameness } = this.context;
    budget.spend(1);
    if (reader === ANY || writer.kinds.length === 0) return [];
    const key = `${writer.key} ${this.context.identify(reader)}`;
    const known = this.#results.get(key);
    if (known !== undefined) return known;
    if (this.#running.has(key)) {
      this.#running.set(key, true);
      return [];
    }
    if (writer.parts.some((part) => sameness.isSame(part, reader))) return [];

    const provenCount = this.#proven.length;
    this.#running.set(key, false);
    const mismatches = budget.descend(() => this.#checkCases(writer, reader));
    const wasAssumed = this.#running.get(key) === true;
    this.#running.delete(key);
    this.#results.set(key, mismatches);
    if (mismatches.length === 0) this.#proven.push(key);
    // What was proven since may rest on a false assumption.
    else if (wasAssumed)
      for (const each of this.#proven.splice(provenCount)) this.#results.delete(each);
    return mismatches;
  }

  isEmpty(writer: Writer): boolean {
    const known = this.#emptiness.get(writer.key);
    if (known !== undefined) return known;
    this.#emptiness.set(writer.key, false);
    const isEmpty = this.context.budget.descend(
      () =>
        writer.kinds.every((kind) => this.#hasNone(writer.ofKind(kind), kind)) ||
        writer.findFailingCase((each) => this.isEmpty(each)) === undefined,
    );
    this.#emptiness.set(writer.key, isEmpty);
    return isEmpty;
  }

  #checkCases(writer: Writer, reader: Subschema): readonly Mismatch[] {
    const mismatches = this.#checkWhole(writer, reader);
    if (mismatches.length === 0) return mismatches;
    // Stopping at the first failure keeps a rejection from taking exponential time.
    const failed = writer.findFailingCase((each) => this.check(each, reader).length === 0);
    if (failed === null) return mismatches;
    if (failed === undefined) return [];
    // The whole names all rejected values, and a constant only itself.
    return failed.constant() === undefined ? this.check(failed, reader) : mismatches;
  }

  #checkWhole(writer: Writer, reader: Subschema): readonly Mismatch[] {
    const mismatches: Mismatch[] = [];
    const types: Kind[] = [];
    const listed = writer.listValues()?.map(([, value]) => kindOf(value));
    for (const kind of new Set(listed ?? writer.kinds)) {
      const ofKind = writer.ofKind(kind);
      const found = reader.kinds.includes(kind) ? this.#checkKind(ofKind, reader, kind) : null;
      if (found?.length === 0 || this.#hasNone(ofKind, kind)) continue;
      if (found === null) types.push(kind);
      else mismatches.push(...keepDistinct(found));
    }
    if (types.length > 0) mismatches.unshift({ kind: 'type', pointer: reader.pointer, types });
    const members = [...(reader.allOf ?? []), this.context.unevaluated(reader) ?? ANY];
    return keepDistinct([...mismatches, ...members.flatMap((each) => this.check(writer, each))]);
  }

  #checkKind(writer: Writer, reader: Subschema, kind: Kind): Mismatch[] {
    return [
      ...checkValues(writer, reader, kind),
      ...this.#checkConstraints(writer, reader, kind),
      ...this.#checkUnevaluated(reader, kind),
      ...this.#branchRules.check(writer, reader),
    ];
  }

  #checkConstraints(writer: Writer, reader: Subschema, kind: Kind): Mismatch[] {
    switch (kind) {
      case 'integer':
      case 'fraction':
        return checkNumber(writer, reader, kind);
      case 'string':
        return checkString(writer, reader, this.context);
      case 'array':
        return checkArray(writer, reader, this);
      case 'object':
        return checkObject(writer, reader, this);
      default:
        return [];
    }
  }

  #checkUnevaluated(reader: Subschema, kind: Kind): Mismatch[] {
    if (kind !== 'object' && kind !== 'array') return [];
    const keyword = kind === 'object' ? 'unevaluatedProperties' : 'unevaluatedItems';
    if (reader[keyword] === undefined || this.context.unevaluated(reader) !== null) return [];
    return [{ kind: 'undecidable', pointer: reader.pointer, constraint: `"${keyword}"` }];
  }

  /** Returns true only if the writer, without splitting it, has no value of its one kind. */
  #hasNone(writer: Writer, kind: Kind): boolean {
    if (writer.listValues()?.length === 0 || this.#contradictsItself(writer)) return true;
    switch (kind) {
      case 'integer':
      case 'fraction':
        return hasNoNumber(writer, kind);
      case 'string':
        return writer.size('minLength') > writer.size('maxLength');
      case 'array':
        return hasNoArray(writer);
      case 'object':
        return hasNoObject(writer, this);
      default:
        return false;
    }
  }

  /** Whether the values must match a subschema, and also must not. */
  #contradictsItself(writer: Writer): boolean {
    const { sameness } = this.context;
    return writer
      .collect((part) => part.not)
      .some((not) => [ANY, ...writer.parts].some((part) => sameness.isSame(part, not)));
  }
}

/** Keeps as many different mismatches as are ever reported. */
function keepDistinct(mismatches: readonly Mismatch[]): Mismatch[] {
  const kept: Mismatch[] = [];
  for (const mismatch of mismatches) {
    if (!kept.some((each) => isRepetition(each, mismatch))) kept.push(mismatch);
    if (kept.length === INCOMPATIBILITY_COUNT_MAX) break;
  }
  return kept;
}

function isRepetition(a: Mismatch, b: Mismatch): boolean {
  if (a.kind !== b.kind || a.pointer !== b.pointer) return false;
  return !('constraint' in a && 'constraint' in b) || a.constraint === b.constraint;
}
