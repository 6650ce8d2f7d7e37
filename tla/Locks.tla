------------------------------- MODULE Locks -------------------------------
(***************************************************************************)
(* The locks of one share partition (Q1, Q4, Q10).  A leader may lock a    *)
(* record that is not committed yet.  A seal can cut that record off, and  *)
(* another one then takes its offset.  Updates stay in the network for     *)
(* ever, so those of a replaced leader may arrive at any later time.       *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
    MaxRecords,
    MaxSeals,
    MaxLocks,
    MaxAttempts,    \* The delivery limit of a job.
    Mutant

VARIABLES
    log,        \* The numbers of the records, by offset.
    committed,  \* The length of the log's committed prefix.
    ends,       \* The end of each sealed segment.  The next number is that of the open one.
    appended,   \* How many records there have been.
    share,      \* The metadata: [jobs, version, earlyIn].  jobs ends at the next offset.
    updates,    \* [jobs, expected, lock, earlyIn, earlyEnd], proposed by any leader.
    unsent,     \* The deliveries that the leader holds: [lock, offset, record, segment, isStored].
    lockCount,
    received,   \* What workers have got: [lock, offset, record].
    accepted    \* Ghost: the records whose acceptance the metadata has stored.

vars == <<log, committed, ends, appended, share, updates, unsent, lockCount, received, accepted>>
partition == <<log, committed, ends, appended>>

OpenSegment == Len(ends) + 1
Prefix(sequence, length) == SubSeq(sequence, 1, IF length < Len(sequence) THEN length ELSE Len(sequence))

\* The record of a job is a ghost: the metadata knows only its offset.
Job(state, lock, attempts, record) ==
    [state |-> state, lock |-> lock, attempts |-> attempts, record |-> record]
Holds(lock, offset) ==
    offset \in DOMAIN share.jobs /\ share.jobs[offset].state = "locked" /\ share.jobs[offset].lock = lock

Init ==
    /\ log = <<>>
    /\ committed = 0
    /\ ends = <<>>
    /\ appended = 0
    /\ share = [jobs |-> <<>>, version |-> 0, earlyIn |-> 0]
    /\ updates = {}
    /\ unsent = {}
    /\ lockCount = 0
    /\ received = {}
    /\ accepted = {}

(* The log.  Segment and Chain have the details. *)

Produce ==
    /\ appended < MaxRecords
    /\ appended' = appended + 1
    /\ log' = Append(log, appended + 1)
    /\ UNCHANGED <<committed, ends, share, updates, unsent, lockCount, received, accepted>>

Replicate ==
    /\ committed < Len(log)
    /\ committed' = committed + 1
    /\ UNCHANGED <<log, ends, appended, share, updates, unsent, lockCount, received, accepted>>

\* An update that has lost its compare-and-set can never win it, so the model drops it.
Change(next) ==
    /\ share' = next
    /\ updates' = {update \in updates : update.expected = next.version}

IsCut(end) ==
    /\ share.earlyIn = OpenSegment
    /\ Len(share.jobs) > end
    /\ Mutant # "SealKeepsLocks"
    /\ Mutant = "SealLooksForLocks" => share.jobs[Len(share.jobs)].state = "locked"

Seal(end) ==
    /\ Len(ends) < MaxSeals
    /\ ends' = Append(ends, end)
    /\ log' = Prefix(log, end)
    /\ committed' = end
    /\ IF ~IsCut(end) THEN UNCHANGED <<share, updates>>
       ELSE Change([share EXCEPT
                !.jobs = Prefix(@, IF Mutant = "SealForgetsSegment" THEN 0 ELSE end),
                !.version = IF Mutant = "SealKeepsVersion" THEN @ ELSE @ + 1])
    /\ UNCHANGED <<appended, unsent, lockCount, received, accepted>>

(* The leader of the share partition.  It computes each update from the stored state. *)

Update(jobs, lock, earlyEnd) ==
    [jobs |-> jobs, expected |-> share.version, lock |-> lock,
     earlyIn |-> IF earlyEnd = 0 THEN 0 ELSE OpenSegment, earlyEnd |-> earlyEnd]

Propose(offset, job) == updates' = updates \cup {Update([share.jobs EXCEPT ![offset] = job], 0, 0)}

\* A committed record, or the first one that is not.
Lock(offset) ==
    LET lock == lockCount + 1
        isNew == offset = Len(share.jobs) + 1
        jobs == IF isNew THEN Append(share.jobs, Job("locked", lock, 1, log[offset]))
                ELSE [share.jobs EXCEPT ![offset] = Job("locked", lock, @.attempts + 1, @.record)]
    IN /\ lockCount < MaxLocks
       /\ IF isNew THEN offset <= committed + 1
          ELSE offset <= committed /\ offset \in DOMAIN share.jobs /\ share.jobs[offset].state = "waiting"
       /\ lockCount' = lock
       /\ updates' = updates \cup {Update(jobs, lock, IF offset > committed THEN offset ELSE 0)}
       /\ unsent' = unsent \cup {[lock |-> lock, offset |-> offset, record |-> log[offset],
                                  segment |-> IF offset > committed THEN OpenSegment ELSE 0, isStored |-> FALSE]}
       /\ UNCHANGED <<partition, share, received, accepted>>

IsCommitted(delivery) ==
    CASE delivery.segment = 0 \/ Mutant = "DeliveredBeforeCommit" -> TRUE
      [] delivery.segment = OpenSegment \/ Mutant = "AnySegmentConfirms" -> delivery.offset <= committed
      [] OTHER -> delivery.offset <= ends[delivery.segment]

Deliver(delivery) ==
    /\ delivery.isStored \/ Mutant = "DeliveredBeforeLock"
    /\ IsCommitted(delivery)
    /\ unsent' = unsent \ {delivery}
    /\ received' = received \cup {[lock |-> delivery.lock, offset |-> delivery.offset, record |-> delivery.record]}
    /\ UNCHANGED <<partition, share, updates, lockCount, accepted>>

\* The record was not committed in time, so the job goes back with its attempt unused.
GiveBack(delivery) ==
    /\ Holds(delivery.lock, delivery.offset)
    /\ unsent' = unsent \ {delivery}
    /\ Propose(delivery.offset, [share.jobs[delivery.offset] EXCEPT !.state = "waiting", !.lock = 0, !.attempts = @ - 1])
    /\ UNCHANGED <<partition, share, lockCount, received, accepted>>

Accept(delivery) ==
    /\ Holds(delivery.lock, delivery.offset)
    /\ Propose(delivery.offset, [share.jobs[delivery.offset] EXCEPT !.state = "accepted", !.lock = 0])
    /\ UNCHANGED <<partition, share, unsent, lockCount, received, accepted>>

\* Any lock may expire, also one whose record is undecided: a successor cannot tell.
Expire(offset) ==
    LET job == share.jobs[offset]
    IN /\ job.state = "locked"
       /\ Propose(offset, [job EXCEPT !.state = IF job.attempts = MaxAttempts THEN "failed" ELSE "waiting", !.lock = 0])
       /\ UNCHANGED <<partition, share, unsent, lockCount, received, accepted>>

\* Its updates may still be applied.  A leader that is replaced and lives on keeps its deliveries.
LeaderDies ==
    /\ unsent # {}
    /\ unsent' = {}
    /\ UNCHANGED <<partition, share, updates, lockCount, received, accepted>>

(* The metadata. *)

WasCut(update) ==
    /\ update.earlyIn \in DOMAIN ends
    /\ update.earlyEnd > ends[update.earlyIn]
    /\ Mutant # "LateLockApplies"

Apply(update) ==
    /\ ~WasCut(update)
    /\ Change([jobs |-> update.jobs, version |-> share.version + 1,
               earlyIn |-> IF update.earlyIn = 0 THEN share.earlyIn ELSE update.earlyIn])
    /\ unsent' = {[each EXCEPT !.isStored = @ \/ each.lock = update.lock] : each \in unsent}
    /\ accepted' = accepted \cup
           {update.jobs[at].record : at \in {at \in DOMAIN update.jobs : update.jobs[at].state = "accepted"}}
    /\ UNCHANGED <<partition, lockCount, received>>

Reject(update) ==
    /\ WasCut(update)
    /\ Change([share EXCEPT !.version = @ + 1])
    /\ UNCHANGED <<partition, unsent, lockCount, received, accepted>>

Next ==
    \/ Produce \/ Replicate \/ LeaderDies
    \/ \E end \in committed..Len(log) : Seal(end)
    \/ \E offset \in DOMAIN log : Lock(offset)
    \/ \E offset \in DOMAIN share.jobs : Expire(offset)
    \/ \E delivery \in unsent : Deliver(delivery) \/ GiveBack(delivery)
    \/ \E delivery \in received : Accept(delivery)
    \/ \E update \in updates : Apply(update) \/ Reject(update)

Spec == Init /\ [][Next]_vars

OnlyCommittedRuns ==
    \A each \in received : each.offset <= committed /\ log[each.offset] = each.record

\* So no record inherits a lock, an attempt, an acceptance or a failure, and none is skipped.
StateIsOwn ==
    \A offset \in DOMAIN share.jobs : offset \in DOMAIN log /\ share.jobs[offset].record = log[offset]

StaysAccepted ==
    \A record \in accepted :
        \E offset \in DOMAIN share.jobs : share.jobs[offset].record = record /\ share.jobs[offset].state = "accepted"

\* A record that has reached several workers has used an attempt for each.
RunsAreCounted ==
    \A each \in received :
        /\ each.offset \in DOMAIN share.jobs
        /\ (\E other \in received : other.record = each.record /\ other.lock # each.lock)
               => share.jobs[each.offset].attempts >= 2

\* Witness: a record is accepted at an offset whose former record had a stored lock.
NoReuse == ~(\E each \in unsent : each.isStored /\ each.offset \in DOMAIN log
                /\ log[each.offset] # each.record /\ log[each.offset] \in accepted)
=============================================================================
