/** Compares a writer with a reader's `anyOf`, `oneOf`, `not` and `if`. */
import { innerMap } from '../../base/innerMap.ts';
import { Discriminators } from './discriminators.ts';
import type { Mismatch, Prover } from './mismatch.ts';
import { pointTo } from './subschema.ts';
import type { Condition, Subschema } from './subschema.ts';
import { Writer } from './writer.ts';
import type { Exclusion } from './writer.ts';

export class BranchRules {
  readonly #prover: Prover;
  readonly #discriminators: Discriminators;
  /** By a writer's `oneOf` and a reader's branch: the index of an unchanged copy of that branch. */
  readonly #copyIndexes = new Map<readonly Subschema[], Map<Subschema, number>>();

  constructor(prover: Prover) {
    this.#prover = prover;
    this.#discriminators = new Discriminators(prover.context);
  }

  /** @param writer - Has one kind, since different branches may accept different kinds. */
  check(writer: Writer, reader: Subschema): Mismatch[] {
    const { not, condition } = reader;
    const isNegationKept = not === undefined || this.#neverMatches(writer, not);
    return [
      ...this.#checkUnion(writer, reader, 'anyOf'),
      ...this.#checkUnion(writer, reader, 'oneOf'),
      ...(condition === undefined ? [] : this.#checkCondition(writer, condition)),
      ...(isNegationKept
        ? []
        : [{ kind: 'undecidable', pointer: reader.pointer, constraint: '"not"' } as const]),
    ];
  }

  #checkUnion(writer: Writer, reader: Subschema, keyword: 'anyOf' | 'oneOf'): readonly Mismatch[] {
    const branches = reader[keyword];
    if (branches === undefined) return [];
    const pointer = pointTo(reader.pointer, keyword);
    const accepting = branches.findIndex((branch) => this.#alwaysMatches(writer, branch));
    if (accepting < 0) return this.#explainNoBranch(writer, branches, pointer);
    if (keyword === 'anyOf') return [];
    const rival = branches.find(
      (branch, index) => index !== accepting && !this.#neverMatches(writer, branch),
    );
    return rival === undefined ? [] : [{ kind: 'overlap', pointer }];
  }

  /** If only one branch could be meant for these values, its mismatches say more. */
  #explainNoBranch(
    writer: Writer,
    branches: readonly Subschema[],
    pointer: string,
  ): readonly Mismatch[] {
    const ofKind = branches.filter((branch) => writer.and([branch]).kinds.length > 0);
    if (ofKind.length === 0) return [{ kind: 'type', pointer, types: writer.kinds }];
    const mayMatch = (branch: Subschema): boolean =>
      ofKind.length === 1 || !this.#neverMatches(writer, branch);
    const meant = ofKind.find(mayMatch);
    if (meant === undefined || meant !== ofKind.findLast(mayMatch))
      return [{ kind: 'noBranch', pointer }];
    return this.#prover.check(writer, meant);
  }

  #checkCondition(writer: Writer, { test, whenTrue, whenFalse }: Condition): readonly Mismatch[] {
    const prover = this.#prover;
    return [
      ...(this.#neverMatches(writer, test) ? [] : prover.check(writer.and([test]), whenTrue)),
      ...(this.#alwaysMatches(writer, test) ? [] : prover.check(writer, whenFalse)),
    ];
  }

  #alwaysMatches(writer: Writer, schema: Subschema): boolean {
    if (this.#discriminators.areDistinct(writer, schema)) return false;
    return this.#prover.check(writer, schema).length === 0;
  }

  #neverMatches(writer: Writer, schema: Subschema): boolean {
    if (this.#discriminators.areDistinct(writer, schema)) return true;
    const exclusions = writer.listExclusions();
    return (
      exclusions.some((exclusion) => this.#excludesCopy(exclusion, schema)) ||
      this.#prover.isEmpty(writer.and([schema])) ||
      exclusions.some((exclusion) => this.#excludesSuperset(exclusion, schema))
    );
  }

  #excludesCopy({ branches, chosenIndex }: Exclusion, schema: Subschema): boolean {
    const { sameness, budget } = this.#prover.context;
    budget.spend(1);
    const indexes = innerMap(this.#copyIndexes, branches);
    const index = indexes.getOrInsertComputed(schema, () =>
      branches.findIndex((each) => sameness.isSame(each, schema)),
    );
    return index >= 0 && index !== chosenIndex;
  }

  #excludesSuperset({ branches, chosenIndex }: Exclusion, schema: Subschema): boolean {
    const values = new Writer(this.#prover.context, [schema]);
    return branches.some(
      (each, index) => index !== chosenIndex && this.#alwaysMatches(values, each),
    );
  }
}
