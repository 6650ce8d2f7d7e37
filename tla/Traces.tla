------------------------------- MODULE Traces -------------------------------
(* Follows recorded traces step by step, and prints how far each one gets. *)
(* traces/tlcText.ts generates the module Recording, and reads the output. *)
EXTENDS Naturals, Sequences, TLC, Recording

VARIABLES
    trace,  \* Which one this behaviour follows.
    taken   \* How many of its steps it has taken.

SetOf(sequence) == {sequence[i] : i \in DOMAIN sequence}

Step == Recorded[trace][taken + 1]
IsAtEnd == taken = Len(Recorded[trace])

BeginsTrace == trace \in DOMAIN Recorded /\ taken = 0
TakesStep == ~IsAtEnd /\ taken' = taken + 1 /\ UNCHANGED trace

Says(word) == PrintT(word \o " " \o ToString(trace) \o " " \o ToString(taken))

\* Always true, so that one rejection does not hide the others.
Reports(canGoOn, state, allowed) ==
    IF IsAtEnd THEN Says("accepted")
    ELSE canGoOn \/ (Says("stuck") /\ PrintT(state) /\ PrintT(allowed) /\ PrintT("end"))
=============================================================================
