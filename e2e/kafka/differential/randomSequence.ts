/** A seeded sequence of admin, produce, fetch and group requests with edge values. */
import { groupActions } from './groupActions.ts';
import { recordActions } from './recordActions.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS } from './session.ts';
import { topicActions } from './topicActions.ts';
import { World } from './world.ts';

const ACTIONS_COUNT = 100;
/** A sequence that concentrates on a part of the protocol reaches deeper states there. */
const MIXES = [
  [topicActions, recordActions, groupActions],
  [topicActions, recordActions],
  [recordActions],
  [groupActions],
];

export function randomSequence(seed: number): Scenario {
  return {
    name: `seed-${seed}`,
    async run(target) {
      const world = new World(target, `s${seed}-`, seed);
      const actions = (MIXES[seed % MIXES.length] ?? [])
        .flatMap((actionsOf) => actionsOf(world))
        .flatMap(([weight, action]) => Array.from({ length: weight }, () => action));
      try {
        for (const name of world.usualTopics) {
          await world.createTopic(name, 2);
          await world.refresh(name);
        }
        for (let count = 0; count < ACTIONS_COUNT; count += 1) await world.pick(actions)();
        const topics = [...world.topics.keys()].map((name) => ({ name }));
        await world.send('DeleteTopics', { topics, timeoutMs: TIMEOUT_MS });
      } finally {
        world.wire.close();
      }
    },
  };
}
