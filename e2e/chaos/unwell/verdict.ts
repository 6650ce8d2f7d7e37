/** What a trial has measured, whether that meets the targets, and the table. Pure. */
import type { Diagnosis } from './walrusChecks.ts';

/** From this time into a fault on, the p99 must be within its limit. */
export const SETTLE_MS = 15_000;
const P99_MS_MAX = 1000;
/**
 * At 5 % loss the node stays in service, and a trial's p99 is about its slowest operation. Among
 * its thousands of packets, one is often lost three times. Linux then waits 200 + 400 + 800 ms.
 */
const RETRANSMISSIONS_MS = 1400;
export const HEALING_MS_MAX = 5000;
const IDLE_SHARE_MIN = 0.2;

export interface FlowResult {
  readonly client: string;
  readonly flow: string;
  readonly p99Ms: number;
  /** Over the whole fault. */
  readonly worstMs: number;
  /** The latency right after the fault. */
  readonly healingMs: number;
  /** The p99 is as long as the measured period, so it only shows when the fault ended. */
  readonly isStalled: boolean;
}

export interface TrialResult {
  readonly fault: string;
  readonly flows: readonly FlowResult[];
  /** null where none is expected. */
  readonly diagnosis: Diagnosis | null;
  /** Until the victim carried records again; null for Kafka. */
  readonly returnMs: number | null;
  /** Of the machine's CPU time, during the fault. */
  readonly idleShare: number;
  /** Lost, duplicate and reordered records, and processes that have ended. */
  readonly violations: readonly string[];
}

function timeText(ms: number): string {
  if (ms === Infinity) return 'never';
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Lists the violations and the missed targets. */
export function problemsOf(trial: TrialResult): string[] {
  const { fault, flows, diagnosis, returnMs, violations } = trial;
  const p99MsMax = P99_MS_MAX + (fault.split(':')[0] === 'loss-5' ? RETRANSMISSIONS_MS : 0);
  const over = (what: string, ms: number, limitMs: number): string[] =>
    ms < limitMs ? [] : [`${what}: ${timeText(ms)}, not within ${timeText(limitMs)}`];
  return [
    ...violations,
    ...flows.flatMap(({ client, flow, p99Ms, healingMs }) => [
      ...over(`${client} ${flow}, p99`, p99Ms, p99MsMax),
      ...over(`${client} ${flow}, after the fault`, healingMs, HEALING_MS_MAX),
    ]),
    ...over('a record through the healed node', returnMs ?? 0, HEALING_MS_MAX),
    ...(diagnosis?.afterMs === Infinity ? [`doctor missed it, and said "${diagnosis.text}"`] : []),
  ];
}

/** Whether it was only too slow, on a machine so busy that all three hosts lacked CPU. */
export function isInconclusive(trial: TrialResult): boolean {
  const isOnlySlow = trial.violations.length === 0 && problemsOf(trial).length > 0;
  return isOnlySlow && trial.idleShare < IDLE_SHARE_MIN;
}

/** A Markdown table with a row for each fault and client. */
export function tableOf(trials: readonly TrialResult[]): string {
  const names = [...new Set(trials.flatMap(({ flows }) => flows.map(({ flow }) => flow)))];
  const head = [
    'fault',
    'client',
    ...names.map((name) => `${name} p99`),
    'worst',
    'after healing',
    'CPU idle',
    'doctor',
  ];
  const rows = trials.flatMap(({ fault, flows, diagnosis, returnMs, idleShare }) =>
    [...Map.groupBy(flows, ({ client }) => client)].map(([client, own], index) => [
      fault,
      client,
      ...names.map((name) => p99Text(own.find(({ flow }) => flow === name))),
      timeText(Math.max(...own.map(({ worstMs }) => worstMs))),
      timeText(Math.max(returnMs ?? 0, ...own.map(({ healingMs }) => healingMs))),
      `${Math.round(100 * idleShare)} %`,
      diagnosis === null || index > 0 ? '' : `${timeText(diagnosis.afterMs)}: ${diagnosis.text}`,
    ]),
  );
  return [head, head.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |\n`).join('');
}

function p99Text(result: FlowResult | undefined): string {
  if (result === undefined) return '';
  return result.isStalled ? 'stalled' : timeText(result.p99Ms);
}
