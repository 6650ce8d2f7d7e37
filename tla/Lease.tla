------------------------------- MODULE Lease -------------------------------
(***************************************************************************)
(* The lease of one node, in real time, while metadata leaders change and  *)
(* the node requests extensions.  Chain shows that records are safe with   *)
(* any lease.  This shows that the end of the log is right too, if clocks  *)
(* run at the same rate: the node is not replaced while it has a lease.    *)
(* Times count down, so that the states are finite.                        *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
    Usual,          \* The length of a lease without an extension.
    MaxExtension,
    MaxPending,
    Mutant

VARIABLES
    recorded,   \* The extension in the committed metadata.
    pending,    \* The values that the leader has appended to its log, and not committed.
    proposed,   \* The lowest value that a proposal with an unknown outcome may still set.
    awaited,    \* Whether the leader still waits for the outcome of its last proposal.
    requested,  \* The longest extension that was requested in the present window.
    windowLeft,
    leaseLeft,  \* Of the node. It counts from the heartbeat's sending, so the grant is the worst case.
    grantLeft,  \* What this leader knows of the leases that it has granted.
    termAge,    \* The time since the election, up to the longest lease.
    isReplaced

vars == <<recorded, pending, proposed, awaited, requested, windowLeft, leaseLeft, grantLeft, termAge, isReplaced>>
log == <<recorded, pending>>
proposal == <<proposed, awaited>>
window == <<requested, windowLeft>>
leases == <<leaseLeft, grantLeft>>

Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b
Less(time) == IF time = 0 THEN 0 ELSE time - 1
Window == IF Mutant = "LoweredAtOnce" THEN 0 ELSE MaxExtension
FirstWindow == IF Mutant = "LoweredEarlyInTerm" THEN Window ELSE Usual + MaxExtension
Grantable == IF Mutant = "GrantedWhileLowering" THEN recorded ELSE Min(recorded, proposed)

Init ==
    /\ recorded = 0
    /\ pending = <<>>
    /\ proposed = MaxExtension
    /\ awaited = FALSE
    /\ requested = 0
    /\ windowLeft = FirstWindow
    /\ leaseLeft = 0
    /\ grantLeft = 0
    /\ termAge = 0
    /\ isReplaced = FALSE

Tick ==
    /\ windowLeft' = Less(windowLeft)
    /\ leaseLeft' = Less(leaseLeft)
    /\ grantLeft' = Less(grantLeft)
    /\ termAge' = Min(termAge + 1, Usual + MaxExtension)
    /\ UNCHANGED <<log, proposal, requested, isReplaced>>

\* The barrier has shown that this leader still leads, and has all that is committed.
Renew(extension) ==
    LET granted == IF Mutant = "GrantedBeforeRecorded" THEN extension ELSE Min(extension, Grantable)
        known == IF Mutant = "EarlierLeaseForgotten" THEN 0 ELSE grantLeft
    IN  /\ ~isReplaced
        /\ requested' = Max(requested, extension)
        /\ leaseLeft' = Max(leaseLeft, Usual + granted)
        /\ grantLeft' = Max(known, Usual + extension)
        /\ UNCHANGED <<log, proposal, windowLeft, termAge, isReplaced>>

Propose(value) ==
    /\ Len(pending) < MaxPending
    /\ pending' = Append(pending, value)
    /\ proposed' = IF Mutant = "EarlierProposalForgotten" THEN value ELSE Min(proposed, value)
    /\ awaited' = TRUE

Raise ==
    /\ ~awaited
    /\ requested > Grantable
    /\ Propose(requested)
    /\ UNCHANGED <<recorded, window, leases, termAge, isReplaced>>

EndWindow ==
    /\ ~awaited
    /\ requested <= Grantable
    /\ windowLeft = 0
    /\ requested' = 0
    /\ windowLeft' = Window
    /\ IF requested = recorded THEN UNCHANGED <<pending, proposal>> ELSE Propose(requested)
    /\ UNCHANGED <<recorded, leases, termAge, isReplaced>>

Commit ==
    /\ pending # <<>>
    /\ recorded' = Head(pending)
    /\ pending' = Tail(pending)
    /\ IF awaited /\ Len(pending) = 1
       THEN proposed' = MaxExtension /\ awaited' = FALSE
       ELSE UNCHANGED proposal
    /\ UNCHANGED <<window, leases, termAge, isReplaced>>

\* The proposal stays in the log.
GiveUp ==
    /\ awaited
    /\ awaited' = FALSE
    /\ UNCHANGED <<log, proposed, window, leases, termAge, isReplaced>>

\* The next leader has any prefix of the pending entries, and commits it before it decides anything.
Elect ==
    /\ \E length \in 0..Len(pending) : recorded' = IF length = 0 THEN recorded ELSE pending[length]
    /\ pending' = <<>>
    /\ proposed' = MaxExtension
    /\ awaited' = FALSE
    /\ requested' = 0
    /\ windowLeft' = FirstWindow
    /\ grantLeft' = 0
    /\ termAge' = 0
    /\ UNCHANGED <<leaseLeft, isReplaced>>

Replace ==
    /\ grantLeft = 0
    /\ termAge >= Usual + (IF Mutant = "ExtensionNotInherited" THEN 0 ELSE recorded)
    /\ isReplaced' = TRUE
    /\ UNCHANGED <<log, proposal, window, leases, termAge>>

Next ==
    \/ Tick
    \/ \E extension \in 0..MaxExtension : Renew(extension)
    \/ Raise \/ EndWindow \/ Commit \/ GiveUp \/ Elect \/ Replace

Spec == Init /\ [][Next]_vars

LeaseEndsFirst == isReplaced => leaseLeft = 0

NeverExtended == leaseLeft <= Usual
=============================================================================
