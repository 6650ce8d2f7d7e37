import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../errors.ts';
import type { ErrorCode } from '../errors.ts';
import { isLasting, lastingFailure, nothingStored, outcomeUnknown } from './lastingFailure.ts';

const failureOf = (code: ErrorCode): WalrusError => new WalrusError(code, `said ${code}`);

describe('lastingFailure()', () => {
  /** What a chain of failures is told as. */
  const CHAINS: readonly (readonly [ErrorCode, ...ErrorCode[]])[] = [
    ['NOT_LEADER', 'NOT_LEADER'],
    ['DISK_FULL', 'DISK_FULL', 'NOT_LEADER', 'SEGMENT_SEALED', 'TIMED_OUT'],
    ['DISK_FULL', 'NOT_LEADER', 'DISK_FULL', 'CONNECTION_FAILED'],
    ['DISK_FULL', 'DISK_FULL', 'METADATA_UNAVAILABLE', 'NOT_ENOUGH_REPLICAS', 'REPLICA_UNKNOWN'],
    ['DISK_FULL', 'DISK_FULL', 'OUT_OF_ORDER_SEQUENCE', 'UNKNOWN_PRODUCER'],
    ['DISK_FAILED', 'DISK_FULL', 'DISK_FAILED'],
    ['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS', 'METADATA_UNAVAILABLE', 'OVERLOADED'],
    ['METADATA_UNAVAILABLE', 'METADATA_UNAVAILABLE', 'SHUTTING_DOWN', 'CONNECTION_FAILED'],
    ['OVERLOADED', 'METADATA_UNAVAILABLE', 'OVERLOADED'],
    ['CONNECTION_FAILED', 'NOT_LEADER', 'TIMED_OUT', 'CONNECTION_FAILED'],
    ['TOO_LARGE', 'DISK_FULL', 'TOO_LARGE', 'DISK_FULL'],
  ];

  test.each(CHAINS)('picks %s from a series of failures', (told, ...chain) => {
    const told1 = chain.map(failureOf).reduce<WalrusError | null>(lastingFailure, null);
    expect(told1?.code).toBe(told);
  });

  test('finds the cause of an unknown outcome behind its code', () => {
    const unknown = outcomeUnknown(failureOf('DISK_FULL'));
    expect(lastingFailure(unknown, failureOf('NOT_ENOUGH_REPLICAS'))).toBe(unknown);
    expect([isLasting(unknown), isLasting(failureOf('TIMED_OUT'))]).toEqual([true, false]);
  });
});

describe('the error at the deadline', () => {
  const told = ({ code, message, details }: WalrusError): unknown => [code, message, details];

  test('is TIMED_OUT with the cause where the outcome is unknown, however often it is passed on', () => {
    const once = outcomeUnknown(failureOf('DISK_FULL'));
    expect(told(once)).toEqual([
      'TIMED_OUT',
      'The outcome is unknown: said DISK_FULL',
      { cause: 'DISK_FULL' },
    ]);
    expect(told(outcomeUnknown(once))).toEqual(told(once));
  });

  test('has the code of the cause where nothing was stored', () => {
    expect(told(nothingStored(failureOf('DISK_FULL')))).toEqual([
      'DISK_FULL',
      'Nothing was stored: said DISK_FULL',
      {},
    ]);
  });

  test('is TIMED_OUT if there was no other failure', () => {
    expect(nothingStored(failureOf('NOT_LEADER')).code).toBe('TIMED_OUT');
    expect(told(outcomeUnknown(failureOf('TIMED_OUT')))).toEqual([
      'TIMED_OUT',
      'The outcome is unknown: said TIMED_OUT',
      {},
    ]);
  });
});
