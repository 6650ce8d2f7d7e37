/**
 * Compares the constraints on objects. An object is open if it allows undeclared properties, which
 * is the default; closed with `"additionalProperties": false`; and otherwise partially open.
 */
import { showValue } from '../document/messages.ts';
import { violates } from './mismatch.ts';
import type { Mismatch, Prover } from './mismatch.ts';
import { checkSizes } from './scalarRules.ts';
import { ANY, pointTo } from './subschema.ts';
import type { Subschema } from './subschema.ts';
import { Writer } from './writer.ts';
import { WrittenObject } from './writtenObject.ts';

interface Comparison {
  readonly written: WrittenObject;
  readonly declared: ReadonlySet<string>;
  readonly required: ReadonlySet<string>;
  readonly reader: Subschema;
  readonly prover: Prover;
}

export function checkObject(writer: Writer, reader: Subschema, prover: Prover): Mismatch[] {
  const written = new WrittenObject(writer, prover.context);
  const declared = written.listDeclared();
  const required = written.listRequired();
  const comparison = { written, declared, required, reader, prover };
  return [
    checkDeclared,
    checkRequired,
    checkPatterns,
    checkAdditional,
    checkNames,
    checkDependencies,
  ].flatMap((check) => check(comparison));
}

/** Returns true only if the writer has no object. */
export function hasNoObject(writer: Writer, prover: Prover): boolean {
  const written = new WrittenObject(writer, prover.context);
  const required = [...written.listRequired()];
  const countMin = Math.max(required.length, writer.size('minProperties'));
  if (countMin > written.countPropertiesMax()) return true;
  return required.some((name) => prover.isEmpty(written.valuesOf(name)));
}

function checkDeclared({ written, declared, reader, prover }: Comparison): Mismatch[] {
  return [...(reader.properties ?? [])].flatMap(([name, wanted]) => {
    const values = written.valuesOf(name);
    const mismatches = prover.check(values, wanted);
    if (mismatches.length === 0 || declared.has(name)) return mismatches;
    const isOpen = values.parts.every((part) => prover.context.sameness.isSame(part, ANY));
    if (isOpen && prover.context.isLenient) return [];
    return [{ kind: isOpen ? 'openObject' : 'partiallyOpenObject', pointer: wanted.pointer }];
  });
}

function checkRequired({ required, reader, prover }: Comparison): Mismatch[] {
  prover.context.budget.spend(reader.required?.size ?? 0);
  return [...(reader.required ?? [])]
    .filter((name) => !required.has(name))
    .map((name) => ({ kind: 'required', pointer: pointTo(reader.pointer, 'properties', name) }));
}

function checkPatterns({ written, declared, reader, prover }: Comparison): Mismatch[] {
  return [...(reader.patternProperties ?? [])].flatMap(([pattern, wanted]) => {
    const named = [...declared]
      .filter((name) => prover.context.patterns.test(pattern, name) !== false)
      .map((name) => written.valuesOf(name, pattern));
    return [...named, written.valuesMatching(pattern)].flatMap((values) =>
      prover.check(values, wanted),
    );
  });
}

function checkAdditional({ written, declared, reader, prover }: Comparison): Mismatch[] {
  const { properties, patternProperties, additionalProperties: wanted } = reader;
  if (wanted === undefined) return [];
  const patterns = [...(patternProperties?.keys() ?? [])];
  const isAdditional = (name: string): boolean =>
    properties?.has(name) !== true &&
    !patterns.some((pattern) => prover.context.patterns.test(pattern, name) === true);
  const rejected = [...declared]
    .filter((name) => isAdditional(name) && prover.check(written.valuesOf(name), wanted).length > 0)
    .map((name): Mismatch => {
      return { kind: 'closedObject', pointer: pointTo(reader.pointer, 'properties', name) };
    });
  const others = prover.check(written.valuesBeyond(reader), wanted);
  if (others.length === 0 || wanted.kinds.length > 0) return [...rejected, ...others];
  const keyword = wanted.pointer.slice(wanted.pointer.lastIndexOf('/') + 1);
  return [...rejected, violates(reader, keyword, 'false')];
}

function checkNames({ written, required, reader, prover }: Comparison): Mismatch[] {
  const { writer } = written;
  const mismatches = checkSizes(
    [
      ['minProperties', Math.max(required.size, writer.size('minProperties'))],
      ['maxProperties', written.countPropertiesMax()],
    ],
    reader,
  );
  if (reader.propertyNames === undefined) return mismatches;
  const schemas = writer.collect((part) => part.propertyNames);
  const names = new Writer(prover.context, schemas, ['string']);
  return [...mismatches, ...prover.check(names, reader.propertyNames)];
}

function checkDependencies({ written, required, reader, prover }: Comparison): Mismatch[] {
  const { writer } = written;
  const mayOccur = ([name]: readonly [string, unknown]): boolean =>
    !prover.isEmpty(written.valuesOf(name));
  const ofNames = [...(reader.dependentRequired ?? [])]
    .filter(mayOccur)
    .flatMap(([name, wanted]) => {
      const implied = new Set(writer.collect((part) => part.dependentRequired?.get(name)).flat());
      prover.context.budget.spend(wanted.length + implied.size);
      const missing = wanted.filter(
        (each) => each !== name && !required.has(each) && !implied.has(each),
      );
      if (missing.length === 0) return [];
      const constraint = `dependency of ${showValue(name)} on ${showValue(missing)}`;
      return [{ kind: 'constraint', pointer: reader.pointer, constraint } as const];
    });
  const ofSchemas = [...(reader.dependentSchemas ?? [])]
    .filter(mayOccur)
    .flatMap(([name, wanted]) => {
      const implied = writer.collect((part) => part.dependentSchemas?.get(name));
      return prover.check(writer.and(implied), wanted);
    });
  return [...ofNames, ...ofSchemas];
}
