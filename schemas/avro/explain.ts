/** Describes a mismatch as a change from the old schema to the new one, with a remedy. */
import { showList, showName } from '../document/messages.ts';
import type { Direction, Incompatibility } from '../format.ts';
import type { Mismatch } from './resolution.ts';
import { showType } from './types.ts';

type Explanation = Omit<Incompatibility, 'path'>;

export function explainMismatch(mismatch: Mismatch, direction: Direction): Explanation {
  return direction === 'backward' ? explainBackward(mismatch) : explainForward(mismatch);
}

/** The new schema is the reader. */
function explainBackward(mismatch: Mismatch): Explanation {
  switch (mismatch.kind) {
    case 'type':
    case 'branch': {
      const writer = showType(mismatch.writer);
      const reader = showType(mismatch.reader);
      return {
        problem: `the new schema's ${reader} cannot read the old schema's ${writer}`,
        remedy:
          mismatch.kind === 'branch'
            ? `add ${writer} to the union`
            : `keep ${writer}, or use a union that includes it`,
      };
    }
    case 'name': {
      const oldName = showName(mismatch.writer.fullName);
      // An alias without a dot is in the namespace of its type.
      const canAlias = mismatch.writer.namespace !== '' || mismatch.reader.namespace === '';
      return {
        problem: `the new schema renames ${oldName} to ${showName(mismatch.reader.fullName)}`,
        remedy: `keep the name${canAlias ? `, or add ${oldName} to the type's aliases` : ''}`,
      };
    }
    case 'size':
      return explainSize(mismatch.writerBytes, mismatch.readerBytes);
    case 'meaning':
      return explainMeaning(mismatch.writer, mismatch.reader);
    case 'precision':
      return explainPrecision(mismatch.writerDigits, mismatch.readerDigits);
    case 'symbols':
      return {
        problem: `the new schema's enum lacks ${showList(mismatch.symbols, showName)}`,
        remedy: 'keep every symbol, or give the enum a default',
      };
    case 'missingField':
      return {
        problem: 'the new schema adds this field without a default',
        remedy: 'give the field a default or, if it was renamed, add its old name to its aliases',
      };
    case 'ambiguousField': {
      const matches = showList(mismatch.matches, showName);
      return {
        problem: `this field of the new schema matches several of the old schema: ${matches}`,
        remedy: 'remove aliases until it matches one field',
      };
    }
  }
}

/** The new schema is the writer. */
function explainForward(mismatch: Mismatch): Explanation {
  switch (mismatch.kind) {
    case 'type':
    case 'branch': {
      const writer = showType(mismatch.writer);
      const reader = showType(mismatch.reader);
      return {
        problem: `the old schema's ${reader} cannot read the new schema's ${writer}`,
        remedy: `keep ${reader}, and add another field for ${writer}`,
      };
    }
    case 'name': {
      const oldName = showName(mismatch.reader.fullName);
      return {
        problem: `the new schema renames ${oldName} to ${showName(mismatch.writer.fullName)}`,
        remedy: `keep the name ${oldName}`,
      };
    }
    case 'size':
      return explainSize(mismatch.readerBytes, mismatch.writerBytes);
    case 'meaning':
      return explainMeaning(mismatch.reader, mismatch.writer);
    case 'precision':
      return explainPrecision(mismatch.readerDigits, mismatch.writerDigits);
    case 'symbols': {
      const symbols = showList(mismatch.symbols, showName);
      return {
        problem: `the new schema adds ${symbols} to an enum that has no default in the old schema`,
        remedy: 'leave out the new symbols until every reader has a default for the enum',
      };
    }
    case 'missingField':
      return {
        problem: 'the new schema removes this field, which has no default in the old schema',
        remedy: 'keep the field until every reader has a default for it',
      };
    case 'ambiguousField': {
      const matches = showList(mismatch.matches, showName);
      return {
        problem: `this field of the old schema matches several of the new schema: ${matches}`,
        remedy: 'keep only one of these fields',
      };
    }
  }
}

function explainMeaning(oldName: string, newName: string): Explanation {
  return {
    problem: `the new schema changes the logical type from ${oldName} to ${newName}, so readers would get other values`,
    remedy: `keep ${oldName}, and add another field for ${newName}`,
  };
}

function explainPrecision(oldDigits: number, newDigits: number): Explanation {
  return {
    problem: `the new schema changes the precision from ${oldDigits} to ${newDigits} digits`,
    remedy: `keep the precision ${oldDigits}`,
  };
}

function explainSize(oldBytes: number, newBytes: number): Explanation {
  return {
    problem: `the new schema changes the size from ${oldBytes} to ${newBytes} bytes`,
    remedy: `keep the size ${oldBytes}, and add another field for the new size`,
  };
}
