/** How many voters the metadata should have. */
import { registeredPlaces } from './queries.ts';
import type { Metadata } from './types.ts';

/** As `metadataVoters`, from feature level 4: nobody has chosen a number. */
export const AUTO_VOTERS = 0;
export const AUTO_VOTERS_MAX = 5;

/** The zone of each node that can vote. */
function zonesOf(metadata: Metadata): string[] {
  return registeredPlaces(metadata)
    .filter(({ nodeId }) => !metadata.leavingNodes.has(nodeId))
    .map(({ nodeId }) => metadata.nodes.get(nodeId)?.zone ?? '');
}

/** The chosen number. Without one: five, unless only three survive the loss of any zone. */
export function votersMax(metadata: Metadata): number {
  const { metadataVoters } = metadata.config;
  if (metadataVoters !== AUTO_VOTERS) return metadataVoters;
  const zones = zonesOf(metadata);
  const sizes = [...Map.groupBy(zones, (zone) => zone).values()].map(({ length }) => length);
  const survives = (count: number): boolean =>
    sizes.reduce((sum, size) => sum + Math.min(size, (count - 1) / 2), 0) >= count;
  const isFewerSafer = zones.length >= AUTO_VOTERS_MAX && survives(3) && !survives(AUTO_VOTERS_MAX);
  return isFewerSafer ? 3 : AUTO_VOTERS_MAX;
}

/** How many there should be now: `votersMax`, or the largest odd number that the nodes allow. */
export function votersWanted(metadata: Metadata): number {
  const { length: nodes } = zonesOf(metadata);
  const odd = nodes % 2 === 0 ? nodes - 1 : nodes;
  return Math.max(1, Math.min(votersMax(metadata), odd));
}
