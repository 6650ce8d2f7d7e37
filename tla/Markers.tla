------------------------------ MODULE Markers ------------------------------
(***************************************************************************)
(* One producer's transactions in one partition (T1-T3).  The metadata     *)
(* decides them.  The partition's leader applies the metadata late, admits *)
(* batches and writes markers.  Steps and batches stay in the network for  *)
(* ever, so each may arrive late, or twice.                                *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
    OwnsEpoch,  \* Version 2 of KIP-890: each end raises the epoch.
    MaxTransactions,
    MaxFailovers,
    Mutant

VARIABLES
    metadata,   \* [number, epoch, isOpen, owed]; owed: the decided numbers without a reported marker.
    outcomes,   \* By number: "none", "commit" or "abort".
    view,       \* The metadata as the leader has applied it.
    backlog,    \* The states that it has yet to apply.
    network,    \* [type, number, epoch]; the type of an End is its outcome.
    begun,      \* The producer's latest transaction.
    held,       \* The batch whose turn it is at the leader, with isFresh; or None.
    log,        \* [type, number]; the number of a batch is a ghost.
    committed,  \* The length of the log's committed prefix.
    lastMarker, \* The producer state: the number in the last marker.
    failovers

vars == <<metadata, outcomes, view, backlog, network, begun, held, log, committed, lastMarker, failovers>>
decisions == <<metadata, outcomes, backlog>>
partition == <<held, log, committed, lastMarker, failovers>>

Numbers == 1..MaxTransactions
Outcomes == {"commit", "abort"}
None == [number |-> 0, epoch |-> 0, isFresh |-> FALSE]
Max(set) == CHOOSE x \in set : \A y \in set : y <= x
Sent(types, number) == {m \in network : m.type \in types /\ m.number = number}
Has(types, number, length) == \E at \in 1..length : log[at].type \in types /\ log[at].number = number

Init ==
    /\ metadata = [number |-> 0, epoch |-> 0, isOpen |-> FALSE, owed |-> {}]
    /\ outcomes = [number \in Numbers |-> "none"]
    /\ view = metadata
    /\ backlog = <<>>
    /\ network = {}
    /\ begun = 0
    /\ held = None
    /\ log = <<>>
    /\ committed = 0
    /\ lastMarker = 0
    /\ failovers = 0

Send(type, number, epoch) ==
    network' = network \cup {[type |-> type, number |-> number, epoch |-> epoch]}

(* The producer.  It does not wait for the markers of its previous transaction. *)

Begin ==
    /\ begun < MaxTransactions
    /\ IF begun = 0 THEN TRUE ELSE outcomes[begun] # "none"
    /\ begun' = begun + 1
    /\ Send("add", begun + 1, metadata.epoch)
    /\ UNCHANGED <<decisions, view, partition>>

Produce ==
    /\ metadata.isOpen
    /\ metadata.number = begun
    /\ Send("batch", begun, metadata.epoch)
    /\ UNCHANGED <<decisions, view, begun, partition>>

\* Only after its batch was acknowledged.  Otherwise it leaves the transaction to a new epoch.
RequestEnd(outcome) ==
    /\ Has({"batch"}, begun, committed)
    /\ Sent(Outcomes, begun) = {}
    /\ \E batch \in Sent({"batch"}, begun) : Send(outcome, begun, batch.epoch)
    /\ UNCHANGED <<decisions, view, begun, partition>>

(* The metadata. *)

Change(next) == metadata' = next /\ backlog' = Append(backlog, next)

Decide(outcome, raisesEpoch) ==
    /\ metadata.isOpen
    /\ outcomes' = [outcomes EXCEPT ![metadata.number] = outcome]
    /\ Change([metadata EXCEPT !.isOpen = FALSE, !.owed = @ \cup {metadata.number},
                               !.epoch = IF raisesEpoch THEN @ + 1 ELSE @])

\* With version 2, a step has no number.
IsMeant(step, number) ==
    /\ step.epoch = metadata.epoch
    /\ OwnsEpoch \/ step.number = number \/ Mutant = "StepWithoutNumber"

Add(step) ==
    /\ step.type = "add"
    /\ ~metadata.isOpen
    /\ metadata.number < MaxTransactions
    /\ IsMeant(step, metadata.number + 1)
    /\ Change([metadata EXCEPT !.isOpen = TRUE, !.number = @ + 1])
    /\ UNCHANGED <<outcomes, view, network, begun, partition>>

End(step) ==
    /\ step.type \in Outcomes
    /\ IsMeant(step, metadata.number)
    /\ Decide(step.type, OwnsEpoch)
    /\ UNCHANGED <<view, network, begun, partition>>

TimeOut ==
    /\ Decide("abort", TRUE)
    /\ UNCHANGED <<view, network, begun, partition>>

\* A marker stands for the earlier ones.
Done(step) ==
    /\ step.type = "done"
    /\ step.number \in metadata.owed
    /\ Change([metadata EXCEPT !.owed = {number \in @ : number > step.number}])
    /\ UNCHANGED <<outcomes, view, network, begun, partition>>

(* The leader. *)

Apply ==
    /\ backlog # <<>>
    /\ view' = Head(backlog)
    /\ backlog' = Tail(backlog)
    /\ UNCHANGED <<metadata, outcomes, network, begun, partition>>

IsOpenFor(batch) == view.isOpen /\ view.epoch = batch.epoch
Unwritten == {number \in view.owed : number > lastMarker}

\* Idempotence: a batch that the log has is only acknowledged.
Receive(batch) ==
    /\ batch.type = "batch"
    /\ ~Has({"batch"}, batch.number, Len(log))
    /\ Mutant = "CheckedBeforeWaiting" => IsOpenFor(batch)
    /\ held' = [number |-> batch.number, epoch |-> batch.epoch, isFresh |-> FALSE]
    /\ UNCHANGED <<decisions, view, network, begun, log, committed, lastMarker, failovers>>

Barrier ==
    /\ held # None
    /\ backlog = <<>>
    /\ held' = [held EXCEPT !.isFresh = TRUE]
    /\ UNCHANGED <<decisions, view, network, begun, log, committed, lastMarker, failovers>>

Admit ==
    /\ held # None
    /\ held.isFresh \/ OwnsEpoch \/ Mutant = "AcceptedWithoutBarrier"
    /\ IsOpenFor(held) \/ Mutant = "CheckedBeforeWaiting"
    /\ Unwritten = {} \/ Mutant = "BatchBeforeMarker"
    /\ log' = Append(log, [type |-> "batch", number |-> held.number])
    /\ held' = None
    /\ UNCHANGED <<decisions, view, network, begun, committed, lastMarker, failovers>>

WriteMarker(number) ==
    /\ number \in Unwritten
    /\ \A other \in Unwritten : number <= other
    /\ log' = Append(log, [type |-> outcomes[number], number |-> number])
    /\ lastMarker' = number
    /\ UNCHANGED <<decisions, view, network, begun, held, committed, failovers>>

Replicate ==
    /\ committed < Len(log)
    /\ committed' = committed + 1
    /\ UNCHANGED <<decisions, view, network, begun, held, log, lastMarker, failovers>>

Report(number) ==
    /\ number \in view.owed
    /\ Has(Outcomes, number, IF Mutant = "DoneBeforeCommitted" THEN Len(log) ELSE committed)
    /\ Send("done", number, 0)
    /\ UNCHANGED <<decisions, view, begun, partition>>

\* The seal keeps at least what is committed, and the successor has applied it.
FailOver(end) ==
    /\ failovers < MaxFailovers
    /\ failovers' = failovers + 1
    /\ log' = SubSeq(log, 1, end)
    /\ committed' = end
    /\ lastMarker' = IF Mutant = "MarkerEndsNextTransaction" THEN 0
                     ELSE Max({0} \cup {number \in Numbers : Has(Outcomes, number, end)})
    /\ view' = metadata
    /\ backlog' = <<>>
    /\ held' = None
    /\ UNCHANGED <<metadata, outcomes, network, begun>>

Next ==
    \/ Begin \/ Produce \/ TimeOut \/ Apply \/ Barrier \/ Admit \/ Replicate
    \/ \E outcome \in Outcomes : RequestEnd(outcome)
    \/ \E message \in network : Add(message) \/ End(message) \/ Done(message) \/ Receive(message)
    \/ \E number \in Numbers : WriteMarker(number) \/ Report(number)
    \/ \E end \in committed..Len(log) : FailOver(end)

Spec == Init /\ [][Next]_vars

Batches == {at \in DOMAIN log : log[at].type = "batch"}
MarkersAfter(at) == {later \in (at + 1)..Len(log) : log[later].type \in Outcomes}

\* Readers take a batch's outcome from the next marker (T6).
OutcomeRight ==
    \A at \in Batches : \A marker \in MarkersAfter(at) :
        (\A other \in MarkersAfter(at) : marker <= other) => log[marker].type = outcomes[log[at].number]

\* A batch without a marker is still owed one.
NothingHangs ==
    \A at \in Batches : MarkersAfter(at) = {} =>
        \/ metadata.isOpen /\ metadata.number = log[at].number
        \/ log[at].number \in metadata.owed /\ log[at].number > lastMarker

CommitIsWhole ==
    \A number \in Numbers : outcomes[number] = "commit" =>
        Sent({"commit"}, number) # {} /\ Has({"batch"}, number, committed)

\* Witness: a transaction commits while the one before it is still owed a marker.
NoOverlap == ~(metadata.owed = {1, 2} /\ outcomes[2] = "commit" /\ failovers > 0)
=============================================================================
