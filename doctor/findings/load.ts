/** Load that balancing cannot spread. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import type { Check } from '../finding.ts';

export const partitionsTooBusy: Check = ({ tooBusyPartitions = [] }) =>
  tooBusyPartitions.map(({ topic, partition }) => ({
    severity: 'warning',
    what: `The partition ${topic}/${partition} is too busy for any node`,
    why: 'It saturates its leader alone, so neither moves nor more nodes help. Add partitions, spread the keys, or send larger batches',
    command: walrusCommand('topic describe', [topic]),
  }));
