------------------------------ MODULE Rewrite ------------------------------
(***************************************************************************)
(* Compaction replaces sealed segments with a rewritten one (A3, A4),      *)
(* while retention deletes, the policy changes and a disk is lost.         *)
(*                                                                         *)
(* The partition has three records, at first each in its own segment:      *)
(* a value, the tombstone of its key, and the value of another key.        *)
(* A node's metadata may be arbitrarily old, so it serves every segment    *)
(* that was ever listed, until it has deleted its replica.                 *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
    Disks,
    AckQuorum,
    MaxRewrites,
    HasReader,  \* TRUE: there is a reader.  FALSE: the policy may change, and a disk may be lost.
    Mutant

Value == 1
Tombstone == 2
Other == 3
Offsets == 1..3

VARIABLES
    segments,    \* By id: [state, covers, records, inputs].
    holders,     \* By id: the disks with a durable replica.
    lost,        \* The disks that are LOST.
    logStart,
    isCompacted, \* The topic's policy.
    timer,       \* The tombstone's time: "none", "running" or "over".
    reader,      \* [next, seen, age]; age is "new", "old" (than the timer) or "late".
    promised     \* Ghost: the records that were there when compaction was turned off.

vars == <<segments, holders, lost, logStart, isCompacted, timer, reader, promised>>

Ids == DOMAIN segments
In(state) == {id \in Ids : segments[id].state = state}
Covered(ids) == UNION {segments[id].covers : id \in ids}
Records(ids) == UNION {segments[id].records : id \in ids}
Extended(f, value) == [id \in 1..(Cardinality(Ids) + 1) |-> IF id \in Ids THEN f[id] ELSE value]

Init ==
    /\ segments = [id \in Offsets |->
                      [state |-> "sealed", covers |-> {id}, records |-> {id}, inputs |-> {}]]
    /\ holders = [id \in Offsets |-> Disks]
    /\ lost = {}
    /\ logStart = 1
    /\ isCompacted = TRUE
    /\ timer = "none"
    /\ reader = [next |-> 1, seen |-> {}, age |-> "new"]
    /\ promised = {}

Garbage == IF timer = "over" \/ Mutant = "TombstoneBeforeValue" THEN {Value, Tombstone} ELSE {Value}

\* The cleaner's metadata is old too, so it may ignore the policy.
Plan(inputs) ==
    /\ In("staged") = {}
    /\ Cardinality(Ids) < 3 + MaxRewrites
    /\ inputs # {}
    /\ \E from, to \in Offsets : Covered(inputs) = from..to
    /\ segments' = Extended(segments, [state |-> "staged", covers |-> Covered(inputs),
                                       records |-> Records(inputs) \ Garbage, inputs |-> inputs])
    /\ holders' = Extended(holders, {})
    /\ UNCHANGED <<lost, logStart, isCompacted, timer, reader, promised>>

Copy(id, disk) ==
    /\ id \in In("staged")
    /\ disk \notin lost
    /\ holders' = [holders EXCEPT ![id] = @ \cup {disk}]
    /\ UNCHANGED <<segments, lost, logStart, isCompacted, timer, reader, promised>>

WithState(ids, state, base) ==
    [id \in Ids |-> IF id \in ids THEN [base[id] EXCEPT !.state = state, !.inputs = {}] ELSE base[id]]

Commit(id) ==
    LET inputs == segments[id].inputs IN
    /\ id \in In("staged")
    /\ Cardinality(holders[id]) >= IF Mutant = "SwapBeforeCopies" THEN 1 ELSE AckQuorum
    /\ inputs \subseteq In("sealed") \/ Mutant = "SwapAfterRetention"
    /\ isCompacted \/ Mutant = "SwapAfterPolicyChange"
    /\ segments' = WithState({id}, "sealed", WithState(inputs, "deleted", segments))
    /\ UNCHANGED <<holders, lost, logStart, isCompacted, timer, reader, promised>>

\* Nobody has ever served an abandoned output, so its replicas do not matter.
Abort(id) ==
    /\ id \in In("staged")
    /\ segments' = [segments EXCEPT ![id] =
                       [state |-> "aborted", covers |-> {}, records |-> {}, inputs |-> {}]]
    /\ holders' = [holders EXCEPT ![id] = {}]
    /\ UNCHANGED <<lost, logStart, isCompacted, timer, reader, promised>>

Retain(id) ==
    /\ id \in In("sealed")
    /\ logStart \in segments[id].covers
    /\ Other \notin segments[id].covers
    /\ segments' = WithState({id}, "deleted", segments)
    /\ logStart' = logStart + Cardinality(segments[id].covers)
    /\ UNCHANGED <<holders, lost, isCompacted, timer, reader, promised>>

StopCompacting ==
    /\ ~HasReader
    /\ isCompacted
    /\ isCompacted' = FALSE
    /\ promised' = Records(In("sealed"))
    /\ UNCHANGED <<segments, holders, lost, logStart, timer, reader>>

\* A node catches up, deletes its replicas and confirms that.
Purge(disk) ==
    /\ HasReader
    /\ holders' = [id \in Ids |-> IF id \in In("deleted") THEN holders[id] \ {disk} ELSE holders[id]]
    /\ UNCHANGED <<segments, lost, logStart, isCompacted, timer, reader, promised>>

LoseDisk(disk) ==
    /\ ~HasReader
    /\ lost = {}
    /\ lost' = {disk}
    /\ holders' = [id \in Ids |-> holders[id] \ {disk}]
    /\ UNCHANGED <<segments, logStart, isCompacted, timer, reader, promised>>

\* Starts the tombstone's time.
Settle ==
    /\ HasReader
    /\ timer = "none"
    /\ Value \notin Records(In("sealed")) \/ Mutant = "TimeStartsWhileDirty"
    /\ (\A id \in In("deleted") : holders[id] = {}) \/ Mutant = "ReplacedCopyServed"
    /\ timer' = "running"
    /\ reader' = [reader EXCEPT !.age = IF reader.next > 1 THEN "old" ELSE @]
    /\ UNCHANGED <<segments, holders, lost, logStart, isCompacted, promised>>

\* delete.retention.ms passes. A reader that had begun before has taken too long.
Expire ==
    /\ timer = "running"
    /\ timer' = "over"
    /\ reader' = [reader EXCEPT !.age = IF @ = "old" THEN "late" ELSE @]
    /\ UNCHANGED <<segments, holders, lost, logStart, isCompacted, promised>>

Read(id) ==
    /\ HasReader
    /\ reader.next <= Tombstone
    /\ id \in In("sealed") \cup In("deleted")
    /\ holders[id] # {}
    /\ reader.next \in segments[id].covers
    /\ reader' = [reader EXCEPT !.next = @ + 1,
                                !.seen = @ \cup (segments[id].records \cap {reader.next})]
    /\ UNCHANGED <<segments, holders, lost, logStart, isCompacted, timer, promised>>

Next ==
    \/ \E inputs \in SUBSET In("sealed") : Plan(inputs)
    \/ \E id \in Ids : Commit(id) \/ Abort(id) \/ Retain(id) \/ Read(id)
    \/ \E disk \in Disks : Purge(disk) \/ LoseDisk(disk) \/ \E id \in Ids : Copy(id, disk)
    \/ StopCompacting \/ Settle \/ Expire

Spec == Init /\ [][Next]_vars

Symmetry == Permutations(Disks)

ExactCover ==
    /\ Covered(In("sealed")) = logStart..3
    /\ \A a, b \in In("sealed") : a # b => segments[a].covers \cap segments[b].covers = {}

LatestKept == \E id \in In("sealed") : Other \in segments[id].records /\ holders[id] # {}

StaysDeleted ==
    reader.next > Tombstone /\ reader.age # "late" /\ Value \in reader.seen => Tombstone \in reader.seen

PolicyObeyed == {offset \in promised : offset >= logStart} \subseteq Records(In("sealed"))

\* Witness: a reader that takes too long does miss the tombstone.
NobodyMissesTombstone == ~(reader.next > Tombstone /\ reader.seen \cap {Value, Tombstone} = {Value})
=============================================================================
