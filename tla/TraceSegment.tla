---------------------------- MODULE TraceSegment ----------------------------
(* Segment, restricted to what traces/segment has recorded. Each step is   *)
(* one action of Segment: there are no unrecorded steps in between.        *)
EXTENDS Segment, Traces

\* Every action of Next, except those that only mutants take.
Action(s) ==
    CASE s.action = "LeaderAppends" -> LeaderAppends
      [] s.action = "LeaderCommits" -> LeaderCommits
      [] s.action = "LeaderProposesClose" -> LeaderProposesClose
      [] s.action = "CloseApplies" -> CloseApplies
      [] s.action = "RecoveryStarts" -> RecoveryStarts
      [] s.action = "OperatorSealsUnclean" -> OperatorSealsUnclean
      [] s.action = "Tombstone" -> Tombstone
      [] s.action = "ReaderReads" -> ReaderReads
      [] s.action = "ReplicaAppends" -> ReplicaAppends(s.disk)
      [] s.action = "SyncLog" -> SyncLog(s.disk)
      [] s.action = "SyncFence" -> SyncFence(s.disk)
      [] s.action = "ReplicaAcks" -> ReplicaAcks(s.disk)
      [] s.action = "CopyPlanned" -> CopyPlanned(s.disk)
      [] s.action = "MovePlanned" -> MovePlanned(s.disk)
      [] s.action = "CopyVerified" -> CopyVerified(s.disk)
      [] s.action = "CopyOffered" -> CopyOffered(s.disk)
      [] s.action = "CopyDropped" -> CopyDropped(s.disk)
      [] s.action = "ReplicaDeletes" -> ReplicaDeletes(s.disk)
      [] s.action = "DeletionConfirmed" -> DeletionConfirmed(s.disk)
      [] s.action = "Crash" -> Crash(s.disk)
      [] s.action = "Boot" -> Boot(s.disk)
      [] s.action = "DiskIsLost" -> DiskIsLost(s.disk)
      [] s.action = "DiskIsEmptied" -> DiskIsEmptied(s.disk)
      [] s.action = "SnapshotIsTaken" -> SnapshotIsTaken(s.disk)
      [] s.action = "DiskIsRolledBack" -> DiskIsRolledBack(s.disk)
      [] s.action = "RecordRots" -> RecordRots(s.disk)
      [] s.action = "RecordIsRepaired" -> RecordIsRepaired(s.disk)
      [] s.action = "FsyncFails" -> FsyncFails(s.disk)
      [] s.action = "SealedCopyWrites" -> \E from \in Disks : SealedCopyWrites(from, s.disk)
      [] s.action = "OfferApplied" -> \E o \in offers : o.disk = s.disk /\ OfferApplied(o)
      [] s.action = "ReplicasReplaced" -> \E o \in offers : o.disk = s.disk /\ ReplicasReplaced(o)
      [] s.action = "Decide" -> Decide(s.epoch)
      [] s.action = "RecoverySeals" -> RecoverySeals(s.epoch)
      [] s.action = "CoordinatorStops" -> CoordinatorStops(s.epoch)
      [] s.action = "ReplicaFences" -> ReplicaFences(s.disk, s.epoch)
      [] s.action = "ReplicaReports" -> ReplicaReports(s.disk, s.epoch)
      [] s.action = "CopyWrites" -> CopyWrites(s.epoch, s.disk)
      [] s.action = "CopyCounts" -> CopyCounts(s.epoch, s.disk)

\* The code's metadata forgets a lost disk, which takes no further step here.
Present(disks) == {d \in disks : status'[d] # "lost"}

\* What each recorded value says about the next state.
Agrees(s, field) ==
    CASE field \in {"action", "disk", "epoch"} -> TRUE
      [] field = "log" -> log'[s.disk] = s.log
      [] field = "synced" -> synced'[s.disk] = s.synced
      [] field = "fence" -> fence'[s.disk] = s.fence
      [] field = "fenceSynced" -> fenceSynced'[s.disk] = s.fenceSynced
      [] field = "acknowledged" -> ackSent'[s.disk] = s.acknowledged
      [] field = "numbered" -> Len(leader'.log) = s.numbered
      [] field = "committed" -> HighWatermark' = s.committed
      [] field = "proposed" -> {Len(content) : content \in leader'.proposed} = {s.proposed}
      [] field = "begun" -> meta'.epoch = s.begun
      [] field = "reported" ->
            \E p \in recovery'[s.epoch].evidence : p[1] = s.disk /\ Len(p[2]) = s.reported
      [] field = "evidence" -> {p[1] : p \in recovery[s.epoch].evidence} = SetOf(s.evidence)
      [] field = "decided" -> Len(recovery'[s.epoch].content) = s.decided
      [] field = "end" -> Len(meta'.content) = s.end
      [] field = "replicas" -> meta'.replicas = SetOf(s.replicas)
      [] field = "planned" -> Present(meta'.planned) = SetOf(s.planned)
      [] field = "former" -> Present(meta'.former) = SetOf(s.former)
      [] field = "seen" -> seen' = s.seen /\ IsReadable(s.disk, Len(s.seen))

TraceNext == TakesStep /\ Action(Step) /\ \A field \in DOMAIN Step : Agrees(Step, field)
TraceSpec == Init /\ BeginsTrace /\ [][TraceNext]_<<vars, trace, taken>>

FollowsSegment == [][Next]_vars

-----------------------------------------------------------------------------
(* What a rejection shows *)

Involved == Members \cup {s.disk : s \in {t \in SetOf(Recorded[trace]) : "disk" \in DOMAIN t}}

Candidates ==
            [action : {"LeaderAppends", "LeaderCommits", "LeaderProposesClose", "CloseApplies",
                       "RecoveryStarts", "OperatorSealsUnclean", "Tombstone", "ReaderReads"}]
       \cup [action : {"ReplicaAppends", "SyncLog", "SyncFence", "ReplicaAcks", "CopyPlanned",
                       "MovePlanned", "CopyVerified", "CopyOffered", "CopyDropped",
                       "ReplicaDeletes", "DeletionConfirmed", "Crash", "Boot", "DiskIsLost",
                       "DiskIsEmptied", "SnapshotIsTaken", "DiskIsRolledBack", "RecordRots",
                       "RecordIsRepaired", "FsyncFails", "SealedCopyWrites", "OfferApplied",
                       "ReplicasReplaced"},
             disk : Involved]
       \cup [action : {"Decide", "RecoverySeals"}, epoch : 1..meta.epoch]
       \cup [action : {"ReplicaFences", "ReplicaReports", "CopyWrites", "CopyCounts"},
             disk : Involved, epoch : 1..meta.epoch]

State ==
    [meta |-> meta, leader |-> leader, committed |-> HighWatermark,
     recoveries |-> [e \in 1..meta.epoch |-> recovery[e]],
     disks |-> [d \in Involved |-> [status |-> status[d], tail |-> Len(log[d]), synced |-> synced[d],
                                    acknowledged |-> ackSent[d], fence |-> fence[d],
                                    fenceSynced |-> fenceSynced[d]]]]

Report == Reports(ENABLED TraceNext, State, {s \in Candidates : ENABLED Action(s)})
=============================================================================
