----------------------------- MODULE Enlistment -----------------------------
(***************************************************************************)
(* One producer's transactions in one partition, which they may join late  *)
(* (T7): the leader stores a batch first, and the commit names the         *)
(* partition.  Each transaction owns its epoch.  As in Markers, the leader *)
(* applies the metadata late, and each request may arrive late, or twice.  *)
(* The producer may stop at any moment.                                    *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
    MaxEpoch,
    MaxFailovers,
    MayLose,    \* Whether a seal may be unclean.
    Mutant

VARIABLES
    metadata,   \* [epoch, number, isOpen, owed]; isOpen: the open transaction has the partition.
    outcomes,   \* By epoch: "none", "commit" or "abort".
    view,       \* The metadata as the leader has applied it.
    backlog,    \* The states that it has yet to apply.
    network,    \* [type, epoch, offset]; a commit names the offset of its batch, or 0.
    log,        \* [type, epoch, number]; the type is "batch", "hole" or an outcome.
    committed,  \* The length of the log's committed prefix.
    open,       \* The producer state: the epoch of the records without a marker, or 0.
    failovers,
    isBroken    \* Ghost: a transaction has committed although its batch was lost before.

vars == <<metadata, outcomes, view, backlog, network, log, committed, open, failovers, isBroken>>
decisions == <<metadata, outcomes, backlog, isBroken>>
partition == <<log, committed, open, failovers>>

Epochs == 1..MaxEpoch
Outcomes == {"commit", "abort"}
Min(set) == CHOOSE x \in set : \A y \in set : x <= y
Max(set) == CHOOSE x \in set : \A y \in set : y <= x
Where(types, in) == {at \in DOMAIN in : in[at].type \in types}
BatchesOf(epoch) == {at \in Where({"batch"}, log) : log[at].epoch = epoch}
Entry(type, epoch, number) == [type |-> type, epoch |-> epoch, number |-> number]

Init ==
    /\ metadata = [epoch |-> 1, number |-> 0, isOpen |-> FALSE, owed |-> {}]
    /\ outcomes = [epoch \in Epochs |-> "none"]
    /\ view = metadata
    /\ backlog = <<>>
    /\ network = {}
    /\ log = <<>>
    /\ committed = 0
    /\ open = 0
    /\ failovers = 0
    /\ isBroken = FALSE

Message(type, epoch, offset) == [type |-> type, epoch |-> epoch, offset |-> offset]
Send(message) == message \notin network /\ network' = network \cup {message}

(* The producer.  A node that does not lead the partition adds it first. *)

Request(type) ==
    /\ metadata.epoch \in Epochs
    /\ Send(Message(type, metadata.epoch, 0))
    /\ UNCHANGED <<decisions, view, partition>>

\* Once its batch is acknowledged, or if it has sent none to this partition.
RequestCommit(offset) ==
    /\ metadata.epoch \in Epochs
    /\ IF offset = 0 THEN Message("batch", metadata.epoch, 0) \notin network
       ELSE offset \in BatchesOf(metadata.epoch) /\ offset <= committed
    /\ ~\E sent \in network : sent.type = "commit" /\ sent.epoch = metadata.epoch
    /\ Send(Message("commit", metadata.epoch, offset))
    /\ UNCHANGED <<decisions, view, partition>>

Produce ==
    /\ ~\E sent \in network : sent.type = "commit" /\ sent.epoch = metadata.epoch
    /\ Request("batch")

(* The metadata. *)

Change(next) == metadata' = next /\ backlog' = Append(backlog, next)
Enlisted(state) == IF state.isOpen THEN state ELSE [state EXCEPT !.isOpen = TRUE, !.number = @ + 1]

Decide(state, outcome) ==
    /\ outcomes' = [outcomes EXCEPT ![state.epoch] = outcome]
    /\ Change([state EXCEPT !.isOpen = FALSE, !.epoch = @ + 1,
                            !.owed = IF state.isOpen THEN @ \cup {Entry(outcome, state.epoch, state.number)} ELSE @])

Add(step) ==
    /\ step.type = "add" /\ step.epoch = metadata.epoch /\ ~metadata.isOpen
    /\ Change(Enlisted(metadata))
    /\ UNCHANGED <<outcomes, isBroken, view, network, partition>>

Commit(step) ==
    LET isLost == step.offset > 0 /\ \E hole \in Where({"hole"}, log) : hole >= step.offset
    IN /\ step.type = "commit" /\ step.epoch = metadata.epoch
       /\ ~isLost \/ Mutant = "CommitIgnoresHole"
       /\ isBroken' = (isBroken \/ isLost)
       /\ Decide(IF step.offset > 0 /\ Mutant # "CommitNamesNothing" THEN Enlisted(metadata) ELSE metadata, "commit")
       /\ UNCHANGED <<view, network, partition>>

\* By the producer, or by a newer one with its id.
Abort ==
    /\ metadata.epoch \in Epochs
    /\ Decide(metadata, "abort")
    /\ UNCHANGED <<isBroken, view, network, partition>>

TimeOut == metadata.isOpen /\ Abort

\* Markers has the leader's report.  A marker stands for the earlier ones.
Done(marker) ==
    /\ marker <= committed
    /\ \E each \in metadata.owed : each.number <= log[marker].number
    /\ Change([metadata EXCEPT !.owed = {each \in @ : each.number > log[marker].number}])
    /\ UNCHANGED <<outcomes, isBroken, view, network, partition>>

(* The leader. *)

Apply ==
    /\ backlog # <<>>
    /\ view' = Head(backlog)
    /\ backlog' = Tail(backlog)
    /\ UNCHANGED <<metadata, outcomes, isBroken, network, partition>>

LastMarker == IF Where(Outcomes, log) = {} THEN 0 ELSE log[Max(Where(Outcomes, log))].number
Unwritten == {each \in view.owed : each.number > LastMarker}
IsKnown(state, epoch) == (state.isOpen /\ state.epoch = epoch) \/ \E each \in state.owed : each.epoch = epoch
IsLate == open # 0 /\ ~IsKnown(view, open)
IsOrphan == IsLate /\ open # view.epoch

Write(entry, nextOpen) ==
    /\ log' = Append(log, entry)
    /\ open' = nextOpen
    /\ UNCHANGED <<decisions, view, network, committed, failovers>>

\* Idempotence: a batch that the log has is only acknowledged.
Admit(batch) ==
    /\ batch.type = "batch" /\ BatchesOf(batch.epoch) = {}
    /\ batch.epoch = view.epoch \/ (Mutant = "AnyEpochAdmitted" /\ batch.epoch > view.epoch)
    /\ Unwritten = {}
    /\ ~IsOrphan \/ Mutant = "BatchAfterOrphan"
    /\ Write(Entry("batch", batch.epoch, 0), batch.epoch)

WriteMarker(marker) ==
    /\ \A other \in Unwritten : marker.number <= other.number
    /\ ~IsOrphan \/ Mutant = "MarkerEndsOrphan"
    /\ Write(marker, 0)

\* So that the transaction can time out.
Adopt ==
    /\ IsLate /\ open = view.epoch /\ Mutant # "NeverAdopted"
    /\ Send(Message("add", open, 0))
    /\ UNCHANGED <<decisions, view, partition>>

\* Its number is below those of all markers that are still to be written.
AbortOrphan ==
    LET next == Min({each.number : each \in Unwritten} \cup {Enlisted(view).number})
    IN /\ IsOrphan \/ (IsLate /\ Mutant = "CurrentEpochAborted")
       /\ Mutant # "OrphanStays"
       /\ Write(Entry("abort", open, IF Mutant = "OrphanTakesNumber" THEN next ELSE next - 1), 0)

Replicate ==
    /\ committed < Len(log)
    /\ committed' = committed + 1
    /\ UNCHANGED <<decisions, view, network, log, open, failovers>>

OpenIn(kept) ==
    IF kept # <<>> /\ kept[Len(kept)].type = "batch" THEN kept[Len(kept)].epoch ELSE 0

FailOver(end) ==
    LET kept == SubSeq(log, 1, end)
    IN /\ failovers < MaxFailovers
       /\ failovers' = failovers + 1
       /\ log' = kept
       /\ committed' = end
       /\ open' = IF Mutant = "SuccessorForgets" /\ ~IsKnown(metadata, OpenIn(kept)) THEN 0 ELSE OpenIn(kept)
       /\ view' = metadata
       /\ backlog' = <<>>
       /\ UNCHANGED <<metadata, outcomes, isBroken, network>>

\* The last entry is lost, and its offset becomes a hole.  That aborts an open transaction (T4).
SealUnclean ==
    /\ MayLose /\ failovers < MaxFailovers /\ log # <<>>
    /\ failovers' = failovers + 1
    /\ log' = [log EXCEPT ![Len(log)] = Entry("hole", 0, 0)]
    /\ committed' = Len(log)
    /\ open' = 0
    /\ IF metadata.isOpen
       THEN /\ outcomes' = [outcomes EXCEPT ![metadata.epoch] = "abort"]
            /\ metadata' = [metadata EXCEPT !.isOpen = FALSE, !.epoch = @ + 1,
                                            !.owed = @ \cup {Entry("abort", metadata.epoch, metadata.number)}]
       ELSE UNCHANGED <<metadata, outcomes>>
    /\ view' = metadata'
    /\ backlog' = <<>>
    /\ UNCHANGED <<isBroken, network>>

\* What the nodes do without a producer.
Upkeep ==
    \/ Apply \/ Adopt \/ AbortOrphan \/ Replicate \/ TimeOut
    \/ \E step \in network : Add(step)
    \/ \E marker \in Unwritten : WriteMarker(marker)
    \/ \E marker \in Where(Outcomes, log) : Done(marker)

Next ==
    \/ Upkeep \/ Produce \/ Request("add") \/ Abort \/ SealUnclean
    \/ \E offset \in 0..Len(log) : RequestCommit(offset)
    \/ \E message \in network : Commit(message) \/ Admit(message)
    \/ \E end \in committed..Len(log) : FailOver(end)

Spec == Init /\ [][Next]_vars

EndsAfter(at) == {later \in Where(Outcomes \cup {"hole"}, log) : later > at}

\* Readers take a batch's outcome from the next marker, unless a hole comes first (T6).
OutcomeRight ==
    \A at \in Where({"batch"}, log) : EndsAfter(at) # {} =>
        log[Min(EndsAfter(at))].type \in {"hole", outcomes[log[at].epoch]}

NothingHangs == ~ENABLED Upkeep => \A at \in Where({"batch"}, log) : EndsAfter(at) # {}

CommitIsWhole == ~isBroken

\* Witness: after a failover, a transaction commits behind one that the metadata never knew.
NoOrphan ==
    ~(failovers > 0 /\ metadata.number = 1
      /\ [at \in DOMAIN log |-> log[at].type] = <<"batch", "abort", "batch", "commit">>)
=============================================================================
