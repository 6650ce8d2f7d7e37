/**
 * Applies one command to the metadata: the switch only, one file per command under handlers/.
 * Synchronous and deterministic: the same commands give the same state and the same results on
 * every node. A refused command changes nothing but `lastApplied`.
 */
import { assert, assertNever } from '../../base/assert.ts';
import type { LogIndex } from '../../base/units.ts';
import type { ApplyResult } from './applyResult.ts';
import type { Command } from './commands.ts';
import { addPartitions } from './handlers/addPartitions.ts';
import { advanceLogStart } from './handlers/advanceLogStart.ts';
import { alterAcls } from './handlers/alterAcls.ts';
import { alterConfigs } from './handlers/alterConfigs.ts';
import { alterQuotas } from './handlers/alterQuotas.ts';
import { allocateProducerIds } from './handlers/allocateProducerIds.ts';
import { beginRecovery } from './handlers/beginRecovery.ts';
import { bootstrap } from './handlers/bootstrap.ts';
import { commitAsCoordinator, commitOffsets } from './handlers/commitOffsets.ts';
import { confirmDeleted } from './handlers/confirmDeleted.ts';
import { createConfiguredTopic, createTopic } from './handlers/createTopic.ts';
import { declarePolicies } from './handlers/declarePolicies.ts';
import { deleteGroup } from './handlers/deleteGroup.ts';
import { deleteTopic } from './handlers/deleteTopic.ts';
import { applyShareCommand } from './handlers/shares.ts';
import { setTeams } from './handlers/teams.ts';
import { deleteUser, endSession, putUser, setPasswordOrigin } from './handlers/users.ts';
import { expireGroups, markIdleGroups } from './handlers/idleGroups.ts';
import { markDiskLost } from './handlers/markDiskLost.ts';
import { markLetters } from './handlers/markLetters.ts';
import { nameCoordinator } from './handlers/nameCoordinator.ts';
import { noteCompaction } from './handlers/noteCompaction.ts';
import { noteSizes } from './handlers/noteSizes.ts';
import { offerCopy } from './handlers/offerCopy.ts';
import { dropCopies, planCopies } from './handlers/planCopies.ts';
import { planMove } from './handlers/planMove.ts';
import { raiseFeatureLevel } from './handlers/raiseFeatureLevel.ts';
import { registerNode } from './handlers/registerNode.ts';
import { removeNode } from './handlers/removeNode.ts';
import { replaceReplicas } from './handlers/replaceReplicas.ts';
import { abortRewrite, commitRewrite, planRewrite } from './handlers/rewrites.ts';
import { sealAndOpen } from './handlers/sealAndOpen.ts';
import { setAvailability } from './handlers/setAvailability.ts';
import { setConfig } from './handlers/setConfig.ts';
import { setHost } from './handlers/setHost.ts';
import { setLeaving } from './handlers/setLeaving.ts';
import { setListenerAddresses } from './handlers/setListenerAddresses.ts';
import { setReplication } from './handlers/setReplication.ts';
import { setZone } from './handlers/setZone.ts';
import { storeMembers } from './handlers/storeMembers.ts';
import { transact } from './handlers/transact.ts';
import { levelOf } from './featureLevel.ts';
import { assertTouched } from './invariants.ts';
import type { MutableMetadata } from './mutableMetadata.ts';
import { done, refuse } from './result.ts';
import { restoreReplicas, stopAwaiting } from './handlers/restoreReplicas.ts';
import { applyTiering, isTieringCommand } from './tiering/applyTiering.ts';
import { alterMirrors, createMirror } from './mirrors/alterMirrors.ts';
import { importQueue } from './mirrors/importQueue.ts';
import { acceptLoss } from './handlers/acceptLoss.ts';
import { noteStorageQuotas, setStorageQuota } from './handlers/storageQuotas.ts';
import { alterSubject, moveSchemaIds, reserveSchemaIds } from './schemas/alterSubject.ts';

/**
 * Applies the command at a Raft index.
 * @param index - Higher than that of every command before.
 * @throws {AssertionError} When an invariant breaks: a bug, and the node must stop.
 */
export function applyCommand(
  state: MutableMetadata,
  index: LogIndex,
  command: Command,
): ApplyResult {
  assert(index > state.lastApplied, `Cannot apply ${index} after ${state.lastApplied}`);
  state.lastApplied = index;
  state.beginChange();
  if (!state.isBootstrapped && command.type !== 'Bootstrap') {
    return refuse('METADATA_UNAVAILABLE', `Cannot ${command.type}: the cluster does not exist yet`);
  }
  if (levelOf(command.type) > state.featureLevel) {
    return refuse('FEATURE_UNAVAILABLE', `Cannot ${command.type} at level ${state.featureLevel}`);
  }
  const result = dispatch(state, command);
  if (result.ok) assertTouched(state);
  return result;
}

function dispatch(state: MutableMetadata, command: Command): ApplyResult {
  if (isTieringCommand(command)) return applyTiering(state, command);
  switch (command.type) {
    case 'Bootstrap':
      return bootstrap(state, command);
    case 'RegisterNode':
      return registerNode(state, command);
    case 'MarkDiskLost':
      return markDiskLost(state, command);
    case 'RemoveNode':
      return removeNode(state, command);
    case 'CreateTopic':
      return createTopic(state, command);
    case 'DeleteTopic':
      return deleteTopic(state, command);
    case 'BeginRecovery':
      return beginRecovery(state, command);
    case 'SealAndOpen':
      return sealAndOpen(state, command);
    case 'ReplaceReplicas':
      return replaceReplicas(state, command);
    case 'PlanCopies':
      return planCopies(state, command);
    case 'DropCopies':
      return dropCopies(state, command);
    case 'AdvanceLogStart':
      return advanceLogStart(state, command);
    case 'ConfirmDeleted':
      return confirmDeleted(state, command);
    case 'CommitPositions':
      return commitOffsets(state, command);
    case 'DeleteGroup':
      return deleteGroup(state, command);
    case 'AllocateProducerIds':
      return allocateProducerIds(state, command);
    case 'SetConfig':
      return setConfig(state, command);
    case 'RaiseFeatureLevel':
      return raiseFeatureLevel(state, command);
    case 'CreateConfiguredTopic':
    case 'CreateTopicWithFactor':
      return createConfiguredTopic(state, command);
    case 'AlterSettings':
      return alterConfigs(state, command);
    case 'AddPartitions':
      return addPartitions(state, command);
    case 'NoteSizes':
      return noteSizes(state, command);
    case 'SetHost':
      return setHost(state, command);
    case 'RestoreReplicas':
      return restoreReplicas(state, command);
    case 'AcceptLoss':
      return acceptLoss(state, command);
    case 'StopAwaiting':
      return stopAwaiting(state, command);
    case 'SetLeaving':
      return setLeaving(state, command);
    case 'PlanMove':
      return planMove(state, command);
    case 'OfferCopy':
      return offerCopy(state, command);
    case 'PutUser':
      return putUser(state, command);
    case 'DeleteUser':
      return deleteUser(state, command);
    case 'EndSession':
      return endSession(state, command);
    case 'SetPasswordOrigin':
      return setPasswordOrigin(state, command);
    case 'AlterRules':
    case 'AlterHostRules':
      return alterAcls(state, command);
    case 'AlterUserLimits':
    case 'AlterClientLimits':
      return alterQuotas(state, command);
    case 'NameCoordinator':
      return nameCoordinator(state, command);
    case 'CommitAsCoordinator':
    case 'CommitOffsets':
      return commitAsCoordinator(state, command);
    case 'SetListenerAddresses':
      return setListenerAddresses(state, command);
    case 'StartShares':
    case 'UpdateShares':
    case 'UpdateSharesAndFailures':
    case 'UpdateSharesAndRanges':
    case 'UpdateJobs':
    case 'UpdateJobsEarly':
    case 'DeleteShares':
    case 'AlterGroupConfigs':
      return applyShareCommand(state, command);
    case 'StoreMembers':
      return storeMembers(state, command);
    case 'MarkIdleGroups':
      return markIdleGroups(state, command);
    case 'ExpireGroups':
      return expireGroups(state, command);
    case 'PlanRewrite':
      return planRewrite(state, command);
    case 'CommitRewrite':
      return commitRewrite(state, command);
    case 'AbortRewrite':
      return abortRewrite(state, command);
    case 'NoteCompaction':
      return noteCompaction(state, command);
    case 'SetReplication':
      return setReplication(state, command);
    case 'CreateMirror':
      return createMirror(state, command);
    case 'AlterMirrors':
    case 'UpdateMirrors':
      return alterMirrors(state, command);
    case 'MarkLetters':
      return markLetters(state, command);
    case 'ImportQueue':
      return importQueue(state, command);
    case 'SetAvailability':
      return setAvailability(state, command);
    case 'SetTeams':
      return setTeams(state, command);
    case 'SetStorageQuota':
      return setStorageQuota(state, command);
    case 'NoteStorageQuotas':
      return noteStorageQuotas(state, command);
    case 'AlterSubject':
      return alterSubject(state, command);
    case 'ReserveSchemaIds':
      return reserveSchemaIds(state, command);
    case 'MoveSchemaIds':
      return moveSchemaIds(state, command);
    case 'SetZone':
      return setZone(state, command);
    case 'DeclarePolicies':
      return declarePolicies(state, command);
    case 'SetCapacity':
      state.setCapacity(command.heapBytes);
      return done();
    case 'SetLeaseExtension':
      state.leaseExtensionMs = command.extensionMs;
      return done();
    case 'Transact':
      return transact(state, command);
    default:
      return assertNever(command, 'apply() must know every command');
  }
}
