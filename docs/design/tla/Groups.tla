--------------------------------- MODULE Groups ---------------------------------
(* SPDX-License-Identifier: Apache-2.0

   Transactions and reads over several Raft groups, and why they are strictly serializable. The
   packages io.kvorum.raft.internal.cluster.shard and io.kvorum.fsm.interpret describe the protocol. A configuration
   names the groups, the transactions, and at most one thing that is done wrong.

   A group is one log, which loses nothing. It has one key, and a clock of its own. The value of a key
   is the transaction that wrote it. The node of a transaction may be lost at any moment: then it takes
   no further step, and those that anybody can take must end the transaction. So may a leader. *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
  Groups,
  Work,       \* of each transaction: the groups whose key it reads, and those whose key it writes
  Reads,      \* the kinds of reads: "one" group at its newest, a "cut" through all groups,
              \* or a "snapshot" of any two groups
  Wrong,      \* "nothing", or what is done wrong
  Apart       \* how far the clocks of the groups are apart at most when they begin

VARIABLES
  time,       \* of each group: the highest timestamp in its log
  start,      \* of each transaction and group: the timestamp at which it read there; 0: it has not
  part,       \* of each transaction and group: what the log there knows of it
  at,         \* of each transaction and group: when it was committed there; 0: it was not
  order,      \* the committed transactions, as they were decided
  read,       \* the one read
  rests       \* the groups whose leader holds up writes for it

vars == <<time, start, part, at, order, read, rests>>

Txns == DOMAIN Work
Coordinator(t) == CHOOSE g \in Work[t].writes : TRUE
Participants(t) == (Work[t].reads \cup Work[t].writes) \ {Coordinator(t)}
IsDecided(t) == \E i \in 1..Len(order) : order[i] = t

Max(a, b) == IF a > b THEN a ELSE b

(* The value of a group's key at a timestamp, and the one that it should have after n transactions. *)
Value(g, ts) ==
  LET seen == {t \in Txns : g \in Work[t].writes /\ at[t][g] \in 1..ts}
  IN IF seen = {} THEN "" ELSE CHOOSE t \in seen : \A u \in seen : at[t][g] >= at[u][g]

RECURSIVE ValueAfter(_, _)
ValueAfter(g, n) ==
  IF n = 0 THEN "" ELSE IF g \in Work[order[n]].writes THEN order[n] ELSE ValueAfter(g, n - 1)

Idle == [step |-> "idle", of |-> {}, ts |-> [g \in Groups |-> 0], left |-> {}, top |-> 0,
         open |-> FALSE, from |-> 0, to |-> 0, base |-> [g \in Groups |-> 0],
         middle |-> [g \in Groups |-> 0]]

Init ==
  /\ time \in [Groups -> 1..(Apart + 1)] /\ \E g \in Groups : time[g] = 1
  /\ start = [t \in Txns |-> [g \in Groups |-> 0]] /\ at = start
  /\ part = [t \in Txns |-> [g \in Groups |-> "unknown"]]
  /\ order = <<>> /\ read = Idle /\ rests = {}

---------------------------------------------------------------------------------
(* What the node of a transaction does. *)

(* The body reads each group at the newest timestamp there, one maybe much later than the other. *)
Read(t, g) ==
  /\ g \in Work[t].reads /\ start[t][g] = 0
  /\ start' = [start EXCEPT ![t][g] = time[g]]
  /\ UNCHANGED <<time, part, at, order, read, rests>>

(* What it has read is as it was, and no prepared transaction stands in the way. *)
Fits(t, g) ==
  /\ \A r \in Work[t].reads : start[t][r] # 0
  /\ \A u \in Txns \ {t} :
       /\ g \in Work[t].reads \cap Work[u].writes => at[u][g] <= start[t][g]
       /\ part[u][g] = "prepared" =>
            /\ g \notin Work[u].writes
            /\ g \notin Work[t].writes \/ Wrong = "locks only what it writes"

Prepare(t, g) ==
  /\ Participants(t) # {} /\ g \in Participants(t) \cup {Coordinator(t)}
  /\ part[t][g] = "unknown" /\ Fits(t, g) /\ g \notin rests
  /\ part' = [part EXCEPT ![t][g] = "prepared"]
  /\ UNCHANGED <<time, start, at, order, read, rests>>

Commit(t, g) ==
  LET ts == time[g] + (IF Wrong = "commits at the last timestamp" THEN 0 ELSE 1)
  IN /\ time' = [time EXCEPT ![g] = ts]
     /\ at' = [at EXCEPT ![t][g] = ts]
     /\ part' = [part EXCEPT ![t][g] = "committed"]

(* The coordinator need not prepare: it may check its part in the step that decides. *)
FitsAtOnce(t, g) ==
  /\ part[t][g] = "unknown" \/ (part[t][g] = "aborted" /\ Wrong = "decides at once what was aborted")
  /\ \/ Fits(t, g)
     \/ Wrong = "decides at once without a check" /\ \A r \in Work[t].reads : start[t][r] # 0

(* All other parts were prepared. One that was aborted since makes no difference: the coordinator was
   aborted before, and remembers that. A transaction of one group needs no other step than this. *)
Decide(t) ==
  LET g == Coordinator(t)
  IN /\ part[t][g] = "prepared" \/ FitsAtOnce(t, g)
     /\ \A p \in Participants(t) : part[t][p] \in {"prepared", "aborted"}
     /\ g \notin rests
     /\ Commit(t, g)
     /\ order' = Append(order, t)
     /\ UNCHANGED <<start, read, rests>>

---------------------------------------------------------------------------------
(* What anybody does to end a transaction: its node, one that sweeps up, or a read that meets it. *)

CommitPart(t, g) ==
  /\ g \in Participants(t) /\ part[t][g] = "prepared" /\ part[t][Coordinator(t)] = "committed"
  /\ Commit(t, g)
  /\ UNCHANGED <<start, order, read, rests>>

(* The coordinator aborts what is not decided, also if it has never heard of it: then it never will. *)
Abort(t) ==
  /\ Participants(t) # {} /\ part[t][Coordinator(t)] \in {"unknown", "prepared"}
  /\ part' = [part EXCEPT ![t][Coordinator(t)] = "aborted"]
  /\ UNCHANGED <<time, start, at, order, read, rests>>

(* A commit that all have heard of is forgotten. So one that the coordinator has forgotten, and that is
   prepared elsewhere, was aborted. *)
AbortPart(t, g) ==
  /\ g \in Participants(t) /\ part[t][g] = "prepared"
  /\ \/ part[t][Coordinator(t)] \in {"aborted", "forgotten"}
     \/ Wrong = "aborts what the coordinator does not know" /\ part[t][Coordinator(t)] = "unknown"
  /\ part' = [part EXCEPT ![t][g] = "aborted"]
  /\ UNCHANGED <<time, start, at, order, read, rests>>

Forget(t) ==
  /\ Participants(t) # {} /\ part[t][Coordinator(t)] = "committed"
  /\ \/ \A p \in Participants(t) : part[t][p] = "committed"
     \/ Wrong = "forgets before all have heard"
  /\ part' = [part EXCEPT ![t][Coordinator(t)] = "forgotten"]
  /\ UNCHANGED <<time, start, at, order, read, rests>>

---------------------------------------------------------------------------------
(* A read of one group at its newest. It must not miss what was decided before it began: somebody may
   have seen that in another group. *)

LogsUnchanged == UNCHANGED <<time, start, part, at, order>>

Begin ==
  /\ read.step = "idle"
  /\ \/ /\ "one" \in Reads
        /\ \E g \in Groups :
             read' = [read EXCEPT !.step = "reads", !.from = Len(order),
               !.of = IF Wrong = "reads each group by itself" THEN Groups ELSE {g}]
     \/ /\ "cut" \in Reads
        /\ read' = [read EXCEPT !.step = "holds up", !.from = Len(order)]
     \/ /\ "snapshot" \in Reads
        /\ \E g, h \in Groups :
             g # h /\ read' = [read EXCEPT !.step = "collects", !.from = Len(order), !.of = {g, h}]
  /\ LogsUnchanged /\ UNCHANGED rests

TakeNewest(g) ==
  /\ read.step = "reads" /\ g \in read.of /\ read.ts[g] = 0
  /\ read' = [read EXCEPT !.ts[g] = time[g], !.left = @ \cup {<<g, "look">>}]
  /\ LogsUnchanged /\ UNCHANGED rests

(* A part that was committed since is missing for certain. One that is prepared may be decided. *)
Look(g) ==
  /\ <<g, "look">> \in read.left
  /\ LET parts == {t \in Txns : g \in Participants(t) \cap Work[t].writes}
         open == {t \in parts : part[t][g] = "prepared" /\ Wrong # "does not ask for decisions"}
         rest == read.left \ {<<g, "look">>}
     IN read' = IF \E t \in parts : at[t][g] > read.ts[g]
                  THEN [read EXCEPT !.ts[g] = 0, !.left = rest]
                  ELSE [read EXCEPT !.left = rest \cup {<<g, t>> : t \in open}]
  /\ LogsUnchanged /\ UNCHANGED rests

(* If it is, the read waits for the part, and begins again with a newer timestamp. *)
Ask(g, t) ==
  /\ read.step = "reads" /\ <<g, t>> \in read.left
  /\ IF IsDecided(t)
       THEN /\ part[t][g] = "committed"
            /\ read' = [read EXCEPT !.ts[g] = 0, !.left = {one \in @ : one[1] # g}]
       ELSE read' = [read EXCEPT !.left = @ \ {<<g, t>>}]
  /\ LogsUnchanged /\ UNCHANGED rests

End ==
  /\ read.step = "reads" /\ read.left = {} /\ \A g \in read.of : read.ts[g] # 0
  /\ \A g \in read.of : read.base[g] = 0
  /\ read' = [read EXCEPT !.step = "done", !.to = Len(order)]
  /\ LogsUnchanged /\ UNCHANGED rests

---------------------------------------------------------------------------------
(* A snapshot of some groups, which holds up no write and asks no other group but a coordinator. It
   notes the time of each group twice. Then it reads each one as above, and counts only if the commit
   records show no change of a key since the first time. It shows the second time. If no time has passed
   at all, one note is enough. A pause of the writers only makes that likely, so the model needs none. *)

(* The transaction x stands for the expiry of a value: it leaves no commit record. *)
IsRecorded(t) == t # "x"

Collect(g) ==
  /\ read.step = "collects" /\ g \in read.of
  /\ \/ /\ read.base[g] = 0
        /\ read' = [read EXCEPT !.base[g] = time[g]]
     \/ /\ read.middle[g] = 0 /\ \A h \in read.of : read.base[h] # 0
        /\ read' = [read EXCEPT !.middle[g] = time[g]]
  /\ LogsUnchanged /\ UNCHANGED rests

(* A cursor needs one timestamp for all its groups: the highest, to which each log is brought. *)
Choose ==
  /\ read.step = "collects" /\ \A g \in read.of : read.base[g] # 0
  /\ \/ /\ \A g, h \in read.of : (read.middle[g] = 0) = (read.middle[h] = 0)
        /\ read' = [read EXCEPT !.step = "reads"]
     \/ \E g \in read.of :
          LET times == IF Wrong = "brings the logs to the first time" THEN read.base ELSE read.middle
          IN /\ \A h \in read.of : read.middle[h] # 0 /\ times[g] >= times[h]
             /\ read' = [read EXCEPT !.step = "brings", !.top = times[g], !.middle = Idle.middle]
  /\ LogsUnchanged /\ UNCHANGED rests

Advance(g) ==
  /\ read.step = "brings" /\ g \in read.of /\ time[g] < read.top
  /\ time' = [time EXCEPT ![g] = read.top]
  /\ UNCHANGED <<start, part, at, order, read, rests>>

Advanced ==
  /\ read.step = "brings"
  /\ Wrong = "validates before the logs are there" \/ \A g \in read.of : time[g] >= read.top
  /\ read' = [read EXCEPT !.step = "reads"]
  /\ LogsUnchanged /\ UNCHANGED rests

Validate ==
  LET isShort == read.top = 0 /\ read.middle = Idle.middle
  IN /\ read.step = "reads" /\ read.left = {} /\ \A g \in read.of : read.ts[g] # 0 /\ read.base[g] # 0
     /\ \/ Wrong = "does not validate"
        \/ \A g \in read.of, t \in Txns :
             IsRecorded(t) /\ g \in Work[t].writes => at[t][g] \notin (read.base[g] + 1)..read.ts[g]
     /\ isShort => \/ read.ts = read.base
                   \/ Wrong \in {"shows the first of two times", "shows the last of two times"}
     /\ read' = [read EXCEPT !.step = "done", !.to = Len(order), !.base = Idle.base, !.top = 0,
          !.middle = Idle.middle,
          !.ts = CASE read.top # 0 -> [g \in Groups |-> read.top]
                   [] isShort -> IF Wrong = "shows the first of two times" THEN read.base ELSE @
                   [] OTHER -> read.middle]
     /\ LogsUnchanged /\ UNCHANGED rests

---------------------------------------------------------------------------------
(* A cut, for a backup: a timestamp that is one moment in all groups. First the leaders hold up all writes. *)

Holds(g) == g \in rests \/ Wrong = "does not hold up writes"

HoldUp(g) ==
  /\ read.step = "holds up" /\ g \notin read.of
  /\ rests' = IF Wrong = "does not hold up writes" THEN rests ELSE rests \cup {g}
  /\ read' = [read EXCEPT !.of = @ \cup {g}, !.top = Max(@, time[g]),
       !.left = @ \cup {<<g, t>> : t \in {t \in Txns : g \in Participants(t) /\ part[t][g] = "prepared"}}]
  /\ LogsUnchanged

(* What is decided is committed everywhere. The highest timestamp is the cut. *)
Settle(g, t) ==
  /\ read.step = "holds up" /\ read.of = Groups /\ <<g, t>> \in read.left
  /\ IsDecided(t) => part[t][g] = "committed"
  /\ read' = [read EXCEPT !.left = @ \ {<<g, t>>}, !.top = Max(@, at[t][g]),
       !.open = @ \/ ~IsDecided(t)]
  /\ LogsUnchanged /\ UNCHANGED rests

(* Each log is brought to it, by an entry that proves that the same leader has held up the writes. If a
   prepared transaction was not decided, all prove that once more when all logs are there. Or else it
   could be decided in one, whose leader was lost, and committed below the cut in another. *)
Bring(g) ==
  /\ read.step = "holds up" /\ read.of = Groups /\ read.left = {} /\ read.ts[g] = 0 /\ Holds(g)
  /\ time' = [time EXCEPT ![g] = Max(@, read.top)]
  /\ LET isLast == \A other \in Groups \ {g} : read.ts[other] # 0
         again == isLast /\ read.open /\ Wrong # "proves a pause once"
     IN read' = [read EXCEPT !.ts[g] = read.top,
          !.left = IF again THEN {<<other, "prove">> : other \in Groups} ELSE {}]
  /\ UNCHANGED <<start, part, at, order, rests>>

Prove(g) ==
  /\ <<g, "prove">> \in read.left /\ Holds(g)
  /\ read' = [read EXCEPT !.left = @ \ {<<g, "prove">>}]
  /\ LogsUnchanged /\ UNCHANGED rests

HandOut ==
  /\ read.step = "holds up" /\ read.left = {} /\ \A g \in Groups : read.ts[g] # 0
  /\ read' = [read EXCEPT !.step = "done", !.to = Len(order), !.top = 0, !.open = FALSE]
  /\ rests' = {}
  /\ LogsUnchanged

(* The next leader of a group knows nothing of the pause. *)
LoseLeader(g) ==
  /\ g \in rests /\ rests' = rests \ {g}
  /\ LogsUnchanged /\ UNCHANGED read

---------------------------------------------------------------------------------

Anybody ==
  \E t \in Txns :
    \/ Abort(t) /\ Wrong # "leaves alone what is not decided"
    \/ Forget(t)
    \/ \E g \in Groups : CommitPart(t, g) \/ AbortPart(t, g)

Next ==
  \/ Anybody
  \/ \E t \in Txns : Decide(t)
  \/ \E t \in Txns, g \in Groups : Read(t, g) \/ Prepare(t, g) \/ Ask(g, t) \/ Settle(g, t)
  \/ \E g \in Groups :
       TakeNewest(g) \/ Look(g) \/ HoldUp(g) \/ Bring(g) \/ Prove(g) \/ LoseLeader(g)
  \/ \E g \in Groups : Collect(g) \/ Advance(g)
  \/ Begin \/ End \/ HandOut \/ Choose \/ Advanced \/ Validate

Spec == Init /\ [][Next]_vars
FairSpec == Spec /\ WF_vars(Anybody)

---------------------------------------------------------------------------------
(* What must hold. *)

AllOrNothing ==
  \A t \in Txns, g \in Groups :
    /\ part[t][g] \in {"committed", "forgotten"} => IsDecided(t)
    /\ part[t][g] = "aborted" => ~IsDecided(t)

(* What a transaction has read is as it was when it was decided. *)
TransactionsHappenAtOnce ==
  \A i \in 1..Len(order) : \A g \in Work[order[i]].reads :
    Value(g, start[order[i]][g]) = ValueAfter(g, i - 1)

(* A read shows its groups as they were at one moment while it ran. That stays so: who reads again at
   its timestamps finds the same. *)
ReadsShowOneMoment ==
  read.step = "done" =>
    \E n \in read.from..read.to : \A g \in read.of : Value(g, read.ts[g]) = ValueAfter(g, n)

(* With a fair specification: a transaction ends, though its node may take no further step. *)
EachPartEnds == \A t \in Txns, g \in Groups : part[t][g] = "prepared" ~> part[t][g] # "prepared"

(* Must be violated, or the bounds let nothing happen: a cut shows one transaction over all groups, and
   another one was decided since. *)
NothingHappens ==
  ~(read.step = "done" /\ read.of = Groups /\ read.from = 0 /\ read.to = 1 /\ Len(order) = 2
      /\ \A g \in Groups : Value(g, read.ts[g]) = order[1])

---------------------------------------------------------------------------------
(* Transactions. *)

Of(reads, writes) == [reads |-> reads, writes |-> writes]

(* Each writes what the other one has read. *)
Crossing == [t |-> Of({"a"}, {"b"}), u |-> Of({"b"}, {"a"}), v |-> Of({}, {"a"})]

(* One over two groups, and one in each of them. *)
Spread == [t |-> Of({}, {"a", "b"}), u |-> Of({}, {"a"}), v |-> Of({}, {"b"})]

(* Its coordinator may be a group that is not read. *)
Wide == [t |-> Of({}, {"a", "b", "c"})]

(* One in each of two groups. *)
Apiece == [u |-> Of({}, {"a"}), v |-> Of({}, {"b"})]

(* The value of one group expires, and the other one is written before or afterwards. *)
Expiring == [x |-> Of({}, {"a"}), v |-> Of({}, {"b"})]

Two == [t |-> Of({}, {"a", "b"}), u |-> Of({"a"}, {"b"})]
Three == [t |-> Of({}, {"a", "b", "c"}), u |-> Of({"a"}, {"b"})]
=================================================================================
