/**
 * Nodes of the previous release, as far as the others notice. They end at metadata commands and
 * snapshots that are newer. The rest is the present code, which uses nothing newer at that
 * release's feature level.
 */
import { ByteReader } from '../../base/binary/bytes.ts';
import { FEATURE_LEVEL_MIN } from '../../base/cluster/features.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Sliced } from '../../base/scheduling/sliced.ts';
import type { LogIndex } from '../../base/units.ts';
import type { ApplyResult } from '../state/applyResult.ts';
import { decodeCommand } from '../state/codec/commandCodec.ts';
import { LEVEL_10_VERSION } from '../state/codec/snapshotVersions.ts';
import { levelOf } from '../state/featureLevel.ts';
import { MetadataStateMachine } from '../state/metadataStateMachine.ts';

/** Where a snapshot has its version. */
const SNAPSHOT_VERSION_AT = 4;

class EarlierStateMachine extends MetadataStateMachine {
  override readonly featureLevelMax = FEATURE_LEVEL_MIN;

  override apply(index: LogIndex, bytes: Uint8Array): ApplyResult {
    const command = decodeCommand(bytes);
    const level = command.type === 'RaiseFeatureLevel' ? command.level : levelOf(command.type);
    if (level > this.featureLevelMax) throw unknown(`${command.type} at index ${index}`);
    return super.apply(index, bytes);
  }

  override load(index: LogIndex, snapshot: Uint8Array): Sliced<() => void> {
    const version = new ByteReader(snapshot.subarray(SNAPSHOT_VERSION_AT), 'snapshot').u16();
    if (version > LEVEL_10_VERSION) throw unknown(`snapshot of version ${version}`);
    return super.load(index, snapshot);
  }
}

function unknown(what: string): WalrusError {
  return new WalrusError('UNSUPPORTED_VERSION', `The previous release cannot read the ${what}`);
}

/** The state machine of a node. */
export function stateMachineOf(isEarlier: boolean): MetadataStateMachine {
  return isEarlier ? new EarlierStateMachine() : new MetadataStateMachine();
}
