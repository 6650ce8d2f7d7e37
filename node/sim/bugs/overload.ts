/** Planted bugs in how a node shares its memory (O1-O3). */
import type { PlantedBug } from './types.ts';

export const OVERLOAD_BUGS: readonly PlantedBug[] = [
  {
    name: 'FetchIgnoresMemory',
    rule: 'O1',
    what: "a fetch is answered although the node's memory is used up",
    foundBy: ['MemoryBounded'],
    focus: 'crowd',
    seeds: 20,
    changes: [
      {
        file: 'node/frontends/kafka/kafkaSession.ts',
        find: 'shared: stream.memory.node.responses,',
        replace: '',
      },
    ],
  },
  {
    name: 'DoorAlwaysOpen',
    rule: 'O1',
    what: "large requests are read although the node's memory is used up",
    foundBy: ['MemoryBounded'],
    focus: 'crowd',
    seeds: 20,
    changes: [
      {
        file: 'node/frontends/load/requestDoor.ts',
        find: '!lane.isOpen(bytes) || lane.windowBytes >= this.window.sizeBytes',
        replace: 'false',
      },
    ],
  },
  {
    name: 'StalledReaderKept',
    rule: 'O3',
    what: 'a client that reads nothing keeps the memory that others wait for',
    foundBy: ['WaitsEnd'],
    focus: 'crowd',
    seeds: 20,
    changes: [
      {
        file: 'node/frontends/load/connectionMemory.ts',
        find: '!this.#isStalledReader()',
        replace: 'true',
      },
    ],
  },
  {
    name: 'StalledWriterKept',
    rule: 'O3',
    what: 'a client that never ends its request keeps its memory',
    foundBy: ['WaitsEnd'],
    focus: 'crowd',
    seeds: 20,
    changes: [
      {
        file: 'node/frontends/load/connectionMemory.ts',
        find: '!this.#isStalledWriter()',
        replace: 'true',
      },
    ],
  },
];
