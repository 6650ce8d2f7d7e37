/** The marks on a PersistentVolume whose claim the operator has deleted (ADR 0391). */
import { GROUP } from './walrusCluster.ts';

/** The id of the cluster. */
export const RETAINED_LABEL = `${GROUP}/retained-by`;
/** The id of the disk that was on the volume. */
export const RETAINED_DISK_ANNOTATION = `${GROUP}/retained-disk`;
export const REUSE_ANNOTATION = `${GROUP}/reuse`;

/** What the operator does with the volume if a pod finds no other. */
export type Reuse =
  /** Restores its reclaim policy `Delete`. Other disks had all its records. */
  | 'Erase'
  /** Binds it to the pod's claim as it is, which deletes nothing. It may be empty by now. */
  | 'Rebind'
  /** That has been tried, so a person decides. */
  | 'Never';

/** Reads the annotation. An unknown value allows nothing. */
export function reuseOf(value: string | undefined): Reuse {
  return value === 'Erase' || value === 'Rebind' ? value : 'Never';
}
