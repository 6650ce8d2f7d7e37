/** Decides whether a client does worse on Walrus than on Kafka or on 0.7.0. Pure. */
import type { ClientVersion } from './clients.ts';
import { SIDES, STEPS } from './results.ts';
import type { Results, Step, Symptom, Symptoms } from './results.ts';

type Client = Pick<ClientVersion, 'name' | 'library'>;

const STOPS = ['restart', 'decommission'] as const;
/** The steps that are no harder than each. Which groups and requests a step hits is chance. */
const COMPARABLE: Readonly<Record<Step, readonly Step[]>> = {
  'scale-out': ['scale-out'],
  restart: ['scale-out', ...STOPS],
  decommission: ['scale-out', ...STOPS],
  kill: STEPS,
};
/** These need unlucky timing, so what one version of a library has shown counts for all. */
const RACES: readonly Symptom[] = ['lost', 'duplicated', 'failed', 'crashed'];

/** What a producer's defaults allow on any broker that dies with its request in flight. */
const ALLOWED_IN_KILL: Readonly<Record<string, readonly Symptom[]>> = {
  librdkafka: ['duplicated'],
  sarama: ['duplicated', 'lost'],
  'kafka-go': ['duplicated', 'lost'],
  'kafka-python': ['duplicated', 'lost'],
  kafkajs: ['duplicated', 'lost'],
  platformatic: ['duplicated'],
};

function isAllowed({ library }: Client, step: Step, symptom: Symptom): boolean {
  if (step === 'kill') return ALLOWED_IN_KILL[library]?.includes(symptom) === true;
  // The price of losing nothing in a planned stop (ADR 0481).
  return library === 'kafkajs' && symptom === 'duplicated' && step !== 'scale-out';
}

/** Lists the symptoms that Kafka or 0.7.0 has not shown. */
export function findRegressions(client: Client, symptoms: Symptoms, results: Results): string[] {
  const hasShown = (recorded: Results['kafka'], step: Step, symptom: Symptom): boolean =>
    Object.entries(recorded).some(([name, seen]) => {
      const isRelative = RACES.includes(symptom) && name.startsWith(`${client.library}-`);
      const isSeen = COMPARABLE[step].some((each) => seen[each]?.includes(symptom) === true);
      return (name === client.name || isRelative) && isSeen;
    });
  return STEPS.flatMap((step) =>
    (symptoms[step] ?? [])
      .filter((symptom) => !isAllowed(client, step, symptom))
      // The next consumer may have to wait for the session of the one that has crashed.
      .filter((symptom) => symptom !== 'stalled' || symptoms[step]?.includes('crashed') !== true)
      .flatMap((symptom) =>
        SIDES.filter((side) => side !== 'walrus' && !hasShown(results[side], step, symptom)).map(
          (side) => `${step}: ${symptom}, which it has not shown on ${side}`,
        ),
      ),
  );
}
