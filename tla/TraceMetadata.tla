--------------------------- MODULE TraceMetadata ----------------------------
(* Metadata, restricted to what traces/metadata has recorded. Each step is *)
(* one action of Metadata: there are no unrecorded steps in between.       *)
EXTENDS Metadata, Traces

\* A step's argument must be among the possible ones. Only `Allowed` leaves arguments open.
Given(e, field, possible) ==
    IF field \in DOMAIN e THEN {x \in {e[field]} : x \in possible} ELSE possible

Fits(m, fields) == \A f \in DOMAIN fields : f \in DOMAIN m /\ m[f] = fields[f]

\* The step handles a message that the specification has sent to this server.
On(e, types, Handler(_, _)) ==
    \E m \in {n \in messages : n.type \in types /\ e.server \in n.to} :
        /\ "got" \in DOMAIN e => Fits(m, e.got)
        /\ Running(e.server)
        /\ Handler(e.server, m)

\* Every action of Next.
Action(e) ==
    LET s == e.server
        Appends(t, m) ==
            \E index \in Given(e, "index", DOMAIN m.entries) :
                \E commit \in Given(e, "leaderCommit", LeaderCommits(m, index)) :
                    HandleAppendEntries(t, m, index, commit)
        Acknowledges(t, m) ==
            \E index \in Given(e, "index", DOMAIN m.entries) : AcknowledgeSynced(t, m, index)
    IN
    CASE e.action = "ElectionTimeout" -> ElectionTimeout(s)
      [] e.action = "HandlePreVote" -> On(e, {"PreVote"}, HandlePreVote)
      [] e.action = "WinPreVote" -> WinPreVote(s)
      [] e.action = "HandleRequestVote" -> On(e, {"RequestVote"}, HandleRequestVote)
      [] e.action = "BecomeLeader" -> BecomeLeader(s)
      [] e.action = "HandleHigherTerm" ->
            On(e, {"PreVoteReply", "AppendRefusal", "TimeoutNow"}, HandleHigherTerm)
      [] e.action = "LearnTerm" -> LearnTerm(s)
      [] e.action = "AbandonElection" -> AbandonElection(s)
      [] e.action = "ForgetLeader" -> ForgetLeader(s)
      [] e.action = "CheckQuorumFails" -> CheckQuorumFails(s)
      [] e.action = "SendTimeoutNow" -> \E t \in Given(e, "target", Server) : SendTimeoutNow(s, t)
      [] e.action = "HandleTimeoutNow" -> On(e, {"TimeoutNow"}, HandleTimeoutNow)
      [] e.action = "ClientRequest" -> ClientRequest(s)
      [] e.action = "Persist" -> \E n \in Given(e, "count", DOMAIN Unsynced(s)) : Persist(s, n)
      [] e.action = "HearLeader" -> On(e, {"AppendEntries"}, HearLeader)
      [] e.action = "HandleAppendEntries" -> On(e, {"AppendEntries"}, Appends)
      [] e.action = "AcknowledgeSynced" -> On(e, {"AppendEntries"}, Acknowledges)
      [] e.action = "RefuseAppendEntries" -> On(e, {"AppendEntries"}, RefuseAppendEntries)
      [] e.action = "AdvanceCommitIndex" ->
            \E index \in Given(e, "index", DOMAIN log[s]) : AdvanceCommitIndex(s, index)
      [] e.action = "ProposeChange" -> \E c \in Changes(s) : ProposeChange(s, c)
      [] e.action = "RemovedLeaderStepsDown" -> RemovedLeaderStepsDown(s)
      [] e.action = "TakeSnapshot" -> TakeSnapshot(s)
      [] e.action = "HandleInstallSnapshot" -> On(e, {"InstallSnapshot"}, HandleInstallSnapshot)
      [] e.action = "PersistSnapshot" -> On(e, {"InstallSnapshot"}, PersistSnapshot)
      [] e.action = "StartRead" -> StartRead(s)
      [] e.action = "HandleReadProbe" -> On(e, {"ReadProbe"}, HandleReadProbe)
      [] e.action = "ServeRead" ->
            \E m \in messages : /\ m.type = "ReadProbe"
                                /\ "read" \in DOMAIN e => Fits(m, e.read)
                                /\ ServeRead(s, m)
      [] e.action = "Crash" -> Crash(s)
      [] e.action = "LoseDisk" -> LoseDisk(s)
      [] e.action = "CopyDisk" -> CopyDisk(s)
      [] e.action = "RollBack" -> RollBack(s)
      [] e.action = "HandleBoot" -> On(e, {"Boot"}, HandleBoot)
      [] e.action = "Admit" -> Admit(s)
      [] OTHER -> FALSE  \* The recorder saw a change for which it knows no action.

\* ServerState of traces/metadata/state.ts.
StateOf(s) ==
    [role |-> role[s], leader |-> leaderId[s], term |-> currentTerm[s], vote |-> votedFor[s],
     savedTerm |-> disk[s].currentTerm, savedVote |-> disk[s].votedFor,
     lastIndex |-> Len(log[s]), lastTerm |-> LastTerm(log[s]),
     syncedIndex |-> Len(disk[s].log), syncedTerm |-> LastTerm(disk[s].log),
     commit |-> commitIndex[s], snapshot |-> snapshotIndex[s]]

\* What each recorded value says about the next state.
Agrees(e, s, field) ==
    CASE field \in {"action", "server", "got", "index", "leaderCommit", "count", "target", "read"}
            -> TRUE
      [] field = "sent" -> \E m \in messages' : m.from = s /\ Fits(m, e.sent)
      [] field = "granted" ->
            e.granted = \E m \in messages' :
                Fits(m, [type |-> "Vote", from |-> s, to |-> {e.got.from}, term |-> e.got.term])
      [] field = "kind" -> log'[s][Len(log'[s])].kind = e.kind
      [] field = "voters" -> Config(s)'.voters = SetOf(e.voters)
      [] field = "learners" -> Config(s)'.learners = SetOf(e.learners)
      [] field = "sets" -> StateOf(s)' = e.sets @@ StateOf(s)

\* A step lists the values that have changed in the code. All others must stay as they are.
TraceNext ==
    /\ TakesStep
    /\ \E e \in {Step} :
        /\ Action(e)
        /\ {field \in DOMAIN e : ~Agrees(e, e.server, field)} = {}
        /\ "sets" \notin DOMAIN e => StateOf(e.server)' = StateOf(e.server)
TraceSpec == Init /\ BeginsTrace /\ [][TraceNext]_<<vars, trace, taken>>

FollowsMetadata == [][\E s \in {Step.server} : Acts(s)]_vars

\* The recorded values determine the state, so TLC need not hash its logs and messages.
Position == <<trace, taken>>

-----------------------------------------------------------------------------
(* What a rejection shows *)

Allowed ==
    {e \in [server : {Step.server},
            action : {"ElectionTimeout", "HandlePreVote", "WinPreVote", "HandleRequestVote",
                      "BecomeLeader", "HandleHigherTerm", "LearnTerm", "AbandonElection",
                      "ForgetLeader", "CheckQuorumFails", "SendTimeoutNow", "HandleTimeoutNow",
                      "ClientRequest", "Persist", "HearLeader", "HandleAppendEntries",
                      "AcknowledgeSynced", "RefuseAppendEntries", "AdvanceCommitIndex",
                      "ProposeChange", "RemovedLeaderStepsDown", "TakeSnapshot",
                      "HandleInstallSnapshot", "PersistSnapshot", "StartRead", "HandleReadProbe",
                      "ServeRead", "Crash", "LoseDisk"}] : ENABLED Action(e)}

State ==
    LET s == Step.server
    IN [server |-> StateOf(s),
        config |-> Config(s),
        logTerms |-> [i \in DOMAIN log[s] |-> log[s][i].term],
        replies |-> {m \in Received("Vote", s) \cup Received("AppendReply", s)
                             \cup Received("ReadReply", s) : m.term = currentTerm[s]}]

Report == Reports(ENABLED TraceNext, State, Allowed)
=============================================================================
