/** Describes a mismatch as a change from the old schema to the new one, with a remedy. */
import { showList, showValue } from '../document/messages.ts';
import type { Direction, Incompatibility } from '../format.ts';
import type { Cause } from './mismatch.ts';
import type { Kind } from './subschema.ts';

type Explanation = Omit<Incompatibility, 'path'>;

const CLOSE = '"additionalProperties": false';
const DISCRIMINATE = 'give each branch its own type, or a required property with its own "const"';

export function explainCause(cause: Cause, direction: Direction): Explanation {
  return direction === 'backward' ? explainBackward(cause) : explainForward(cause);
}

/** The new schema is the reader. */
function explainBackward(cause: Cause): Explanation {
  switch (cause.kind) {
    case 'type':
      return {
        problem: `the new schema rejects ${showKinds(cause.types)}, which the old schema allows`,
        remedy: 'allow every type that the old schema allows',
      };
    case 'values':
      return {
        problem: `the new schema rejects ${showList(cause.values, showValue)}, which the old schema allows`,
        remedy: 'keep every value in the "enum"',
      };
    case 'constraint':
      return {
        problem: `the new schema's ${cause.constraint} rejects values that the old schema allows`,
        remedy: 'remove this constraint, or make it no stricter than before',
      };
    case 'undecidable':
      return {
        problem: `the new schema's ${cause.constraint} cannot be shown to accept all old values`,
        remedy: 'remove this constraint, or leave this part of the schema unchanged',
      };
    case 'required':
      return {
        problem: 'the new schema requires this property, which old records may lack',
        remedy: 'remove the property from "required"; validators do not fill in defaults',
      };
    case 'openObject':
      return {
        problem:
          `the new schema adds this property, but the old schema's object is open (it lacks ${CLOSE}), ` +
          'so old records may already have the property with any value',
        remedy:
          'declare the property as {} or, if no record has undeclared properties, set the ' +
          'compatibility policy to LENIENT',
      };
    case 'partiallyOpenObject':
      return {
        problem:
          'the new schema adds this property, but old records may already have it with other ' +
          'values, under "additionalProperties" or "patternProperties"',
        remedy: 'let the property accept those values, or choose another name',
      };
    case 'closedObject':
      return {
        problem:
          'the new schema removes this property, and its "additionalProperties" rejects old ' +
          'records that have it',
        remedy: 'keep the property as an optional one, or allow additional properties',
      };
    case 'noBranch':
      return {
        problem: "no branch of the new schema accepts all values of one of the old schema's cases",
        remedy: 'keep each old branch, and add another branch for the new shape',
      };
    case 'overlap':
      return {
        problem: 'an old value may match several branches of the new schema, which "oneOf" rejects',
        remedy: `use "anyOf", or ${DISCRIMINATE}`,
      };
  }
}

/** The new schema is the writer. */
function explainForward(cause: Cause): Explanation {
  switch (cause.kind) {
    case 'type':
      return {
        problem: `the new schema allows ${showKinds(cause.types)}, which the old schema rejects`,
        remedy: 'allow only the types that the old schema allows',
      };
    case 'values':
      return {
        problem: `the new schema allows ${showList(cause.values, showValue)}, which the old schema rejects`,
        remedy: 'leave out the new values until every reader accepts them',
      };
    case 'constraint':
      return {
        problem: `the new schema allows values that the old schema's ${cause.constraint} rejects`,
        remedy: 'keep this constraint, or make it stricter',
      };
    case 'undecidable':
      return {
        problem: `the old schema's ${cause.constraint} cannot be shown to accept all new values`,
        remedy: 'leave this part of the schema unchanged',
      };
    case 'required':
      return {
        problem: 'new records may lack this property, which the old schema requires',
        remedy: 'keep the property in "required"',
      };
    case 'openObject':
      return {
        problem:
          'the new schema removes this property, but its object is open, so new records may ' +
          'have the property with any value',
        remedy: `keep the property, or close the object with ${CLOSE}`,
      };
    case 'partiallyOpenObject':
      return {
        problem:
          'the new schema removes this property, but new records may have it with other values, ' +
          'under "additionalProperties" or "patternProperties"',
        remedy: 'keep the property',
      };
    case 'closedObject':
      return {
        problem: `the new schema adds this property, which the old schema's "additionalProperties" rejects`,
        remedy: 'leave out the property until every reader allows it',
      };
    case 'noBranch':
      return {
        problem: "no branch of the old schema accepts all values of one of the new schema's cases",
        remedy: 'keep each branch within one branch of the old schema',
      };
    case 'overlap':
      return {
        problem: 'a new value may match several branches of the old schema, which "oneOf" rejects',
        remedy: 'keep "oneOf" with all of its branches',
      };
  }
}

function showKinds(kinds: readonly Kind[]): string {
  const hasNumbers = kinds.includes('integer') && kinds.includes('fraction');
  return kinds
    .filter((kind) => kind !== 'integer' || !hasNumbers)
    .map((kind) => {
      if (kind === 'fraction') return hasNumbers ? 'numbers' : 'numbers with a fraction';
      return kind === 'null' ? kind : `${kind}s`;
    })
    .join(', ');
}
