---------------------------------- MODULE Moves ----------------------------------
(* SPDX-License-Identifier: Apache-2.0

   How a range of keys moves from one Raft group to another. The package io.kvorum.fsm.interpret
   describes the steps, under "Ranges that change their group"; io.kvorum.raft.internal.cluster.shard takes them. A
   configuration names the groups, the bounds, and at most one thing that is done wrong.

   A group is one log, which loses nothing, and has a clock of its own. The range has one key, and its
   n-th write writes n. A mover is a node that goes about an attempt. It may stop before any step, for
   a while or for ever, and another one may begin a new attempt in the meantime. *)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Groups,
  Movers,
  Wrong,      \* "nothing", or what is done wrong
  MaxWrites,  \* writes of the key
  MaxNumber,  \* the highest number of an attempt
  Apart       \* how far the clocks of the groups are apart at most when they begin

VARIABLES
  state,      \* of each group: what it has to do with the range
  number,     \* the last attempt that it was part of
  since,      \* from which timestamp on it holds the range
  time,       \* the highest timestamp in its log
  data,       \* the versions of the key that it has: timestamps and values
  locked,     \* the group in which a transaction is prepared that writes the key, or nobody
  writes,     \* the timestamp of each write
  catalog,    \* who holds the range and since when, who held it until when, and the newest attempt
  mover       \* of each mover: its attempt, and its next step

vars == <<state, number, since, time, data, locked, writes, catalog, mover>>

Nobody == "nobody"
Newest == {"held", "closing"} \* the states in which the newest data of the range is there
Others == {"nothing", "given", "receiving"}

Max(a, b) == IF a > b THEN a ELSE b

Value(g, ts) ==
  LET seen == {one \in data[g] : one.ts <= ts}
  IN (CHOOSE one \in seen : \A other \in seen : one.ts >= other.ts).value

With(g, value) == [data EXCEPT ![g] = @ \cup {[ts |-> time[g] + 1, value |-> value]}]

Idle == [step |-> "idle", number |-> 0, from |-> Nobody, to |-> Nobody, value |-> 0, ts |-> 0]

Init ==
  /\ \E first \in Groups :
       /\ state = [g \in Groups |-> IF g = first THEN "held" ELSE "nothing"]
       /\ catalog = [holder |-> first, since |-> 0, formers |-> {},
                     version |-> 1, attempt |-> 0, to |-> first]
  /\ time \in [Groups -> 1..(Apart + 1)] /\ \E g \in Groups : time[g] = 1
  /\ number = [g \in Groups |-> 0] /\ since = number
  /\ data = [g \in Groups |-> {[ts |-> 0, value |-> 0]}]
  /\ locked = Nobody /\ writes = <<>>
  /\ mover = [m \in Movers |-> Idle]

---------------------------------------------------------------------------------
(* Writes. The log of a group knows whether it holds the range. What a node knows may be old. *)

MayWrite(g) ==
  /\ locked = Nobody /\ Len(writes) < MaxWrites
  /\ \/ state[g] = "held"
     \/ Wrong = "asks a node who holds the range"
          /\ g \in {catalog.holder} \cup {former.group : former \in catalog.formers}

Commit(g) ==
  /\ writes' = Append(writes, time[g] + 1)
  /\ data' = With(g, Len(writes) + 1)
  /\ time' = [time EXCEPT ![g] = @ + 1]
  /\ locked' = Nobody
  /\ UNCHANGED <<state, number, since, catalog, mover>>

Write(g) == MayWrite(g) /\ Commit(g)

Prepare(g) ==
  /\ MayWrite(g) /\ locked' = g
  /\ UNCHANGED <<state, number, since, time, data, writes, catalog, mover>>

CommitPrepared(g) == locked = g /\ Commit(g) \* nothing refuses it any more

---------------------------------------------------------------------------------
(* An attempt. Its number is the version of the catalog with which it began. One that was broken off
   stays in the catalog. Somebody finds out how it has ended, under a new number, before the next one. *)

UsersUnchanged == UNCHANGED <<locked, writes>>

Goes(m, step) == [mover EXCEPT ![m].step = step]
Rests(m) == [mover EXCEPT ![m] = Idle]

Attempt(n, to, step) ==
  [step |-> step, number |-> n, from |-> catalog.holder, to |-> to,
   value |-> 0, ts |-> catalog.since]

Begin(m) ==
  /\ mover[m].step = "idle" /\ catalog.version < MaxNumber
  /\ \E to \in IF catalog.attempt = 0 THEN Groups \ {catalog.holder} ELSE {catalog.to} :
       LET n == catalog.version + 1
           step == IF catalog.attempt = 0 THEN "receive" ELSE "recall"
       IN /\ catalog' = [catalog EXCEPT !.version = n, !.attempt = n, !.to = to]
          /\ mover' = [mover EXCEPT ![m] = Attempt(n, to, step)]
  /\ UNCHANGED <<state, number, since, time, data>> /\ UsersUnchanged

(* A mover has begun an attempt, and another one the next. The first one reads the catalog after that,
   and takes what it finds for its own. *)
Share(m) ==
  /\ Wrong = "shares the attempt of another mover"
  /\ mover[m].step = "idle" /\ catalog.attempt # 0
  /\ \E step \in {"receive", "recall"} :
       mover' = [mover EXCEPT ![m] = Attempt(catalog.attempt, catalog.to, step)]
  /\ UNCHANGED <<state, number, since, time, data, catalog>> /\ UsersUnchanged

(* A step in the log of a group. It changes nothing, and ends the attempt, if a later attempt was there
   before, or the range is in another state than it must be. *)
Fits(m, g, before) == mover[m].number >= number[g] /\ state[g] \in before

Step(m, g, before, after, next) ==
  IF Fits(m, g, before)
    THEN /\ state' = [state EXCEPT ![g] = after]
         /\ number' = [number EXCEPT ![g] = mover[m].number]
         /\ mover' = next
    ELSE mover' = Rests(m) /\ UNCHANGED <<state, number>>

(* From now on, earlier attempts can bring nothing, and take nothing. The group may have held the range
   before, and is still asked how it was then. So what comes in gets later timestamps. *)
Received(m, next) ==
  LET g == mover[m].to
  IN /\ Step(m, g, Others, "receiving", next)
     /\ time' = IF Wrong = "receives at any time" THEN time
                ELSE [time EXCEPT ![g] = Max(@, mover[m].ts)]

Receive(m) ==
  /\ mover[m].step = "receive" /\ Received(m, Goes(m, "close"))
  /\ UNCHANGED <<since, data, catalog>> /\ UsersUnchanged

(* The mover reads what it brings over when nothing can change it any more. What it has brought before
   only makes the rest short, and is left out. *)
Reads(m, g) == [mover EXCEPT ![m].step = "bring", ![m].value = Value(g, time[g]), ![m].ts = time[g]]

Close(m) ==
  LET g == mover[m].from
  IN /\ mover[m].step = "close"
     /\ Step(m, g, Newest, "closing",
          IF Wrong = "takes what was not given" THEN Reads(m, g) ELSE Goes(m, "give"))
     /\ UNCHANGED <<since, time, data, catalog>> /\ UsersUnchanged

Give(m) ==
  LET g == mover[m].from
  IN /\ mover[m].step = "give"
     /\ locked # g \/ Wrong = "gives what a transaction has locked"
     /\ number[g] = mover[m].number /\ Step(m, g, {"closing"}, "given", Reads(m, g))
     /\ UNCHANGED <<since, time, data, catalog>> /\ UsersUnchanged

IsOfAttempt(m, g) ==
  state[g] = "receiving" /\ (number[g] = mover[m].number \/ Wrong = "lets earlier attempts go on")

Bring(m) ==
  LET g == mover[m].to
  IN /\ mover[m].step = "bring"
     /\ IF ~IsOfAttempt(m, g) THEN mover' = Rests(m) /\ UNCHANGED <<time, data>>
        ELSE /\ data' = With(g, mover[m].value)
             /\ time' = [time EXCEPT ![g] = @ + 1]
             /\ mover' = [mover EXCEPT ![m].step = "take", ![m].value = 0]
     /\ UNCHANGED <<state, number, since, catalog>> /\ UsersUnchanged

Take(m) ==
  LET g == mover[m].to
      ts == 1 + IF Wrong = "takes at any time" THEN time[g] ELSE Max(time[g], mover[m].ts)
  IN /\ mover[m].step = "take"
     /\ IF ~IsOfAttempt(m, g) THEN mover' = Rests(m) /\ UNCHANGED <<state, since, time>>
        ELSE /\ state' = [state EXCEPT ![g] = "held"]
             /\ since' = [since EXCEPT ![g] = ts]
             /\ time' = [time EXCEPT ![g] = ts]
             /\ mover' = [mover EXCEPT ![m].step = "record", ![m].ts = ts]
     /\ UNCHANGED <<number, data, catalog>> /\ UsersUnchanged

(* A mover that is certain that the range is not taken in its attempt may give it back at once. *)
GiveBack(m) ==
  /\ mover[m].step \in {"close", "give", "bring", "take"}
  /\ Step(m, mover[m].from, Newest \cup {"given"}, "held", Rests(m))
  /\ UNCHANGED <<since, time, data, catalog>> /\ UsersUnchanged

Record(m) ==
  /\ mover[m].step = "record" /\ mover' = Rests(m)
  /\ catalog' = IF catalog.attempt # mover[m].number THEN catalog
       ELSE [holder |-> mover[m].to, since |-> mover[m].ts,
             formers |-> catalog.formers \cup {[group |-> mover[m].from, until |-> mover[m].ts]},
             version |-> catalog.version + 1, attempt |-> 0, to |-> mover[m].to]
  /\ UNCHANGED <<state, number, since, time, data>> /\ UsersUnchanged

---------------------------------------------------------------------------------
(* How a broken-off attempt has ended. While the range was not given, nobody can have taken it. To close
   it once more ends the earlier attempt in the group that holds it, and the other one is not needed. *)

Recall(m) ==
  LET g == mover[m].from
  IN /\ mover[m].step = "recall"
     /\ CASE Wrong = "reopens what may be taken" -> mover' = Goes(m, "reopen") /\ UNCHANGED <<state, number>>
          [] Wrong = "forgets an attempt that may go on" /\ state[g] = "held" ->
               mover' = Goes(m, "rest") /\ UNCHANGED <<state, number>>
          [] OTHER ->
               IF Fits(m, g, Newest) THEN Step(m, g, Newest, "closing", Goes(m, "reopen"))
               ELSE mover' = Goes(m, "ask") /\ UNCHANGED <<state, number>>
     /\ UNCHANGED <<since, time, data, catalog>> /\ UsersUnchanged

(* Only the other group knows whether it has taken what was given. *)
Ask(m) ==
  LET g == mover[m].to
  IN /\ mover[m].step = "ask"
     /\ IF state[g] \in Newest
          THEN /\ mover' = [mover EXCEPT ![m].step = "record", ![m].ts = since[g]]
               /\ UNCHANGED <<state, number, time>>
          ELSE Received(m, Goes(m, "reopen"))
     /\ UNCHANGED <<since, data, catalog>> /\ UsersUnchanged

Reopen(m) ==
  /\ mover[m].step = "reopen"
  /\ Step(m, mover[m].from, Newest \cup {"given"}, "held", Goes(m, "rest"))
  /\ UNCHANGED <<since, time, data, catalog>> /\ UsersUnchanged

(* The range may go to any group now, or stay. *)
Rest(m) ==
  /\ mover[m].step = "rest" /\ mover' = Rests(m)
  /\ catalog' = IF catalog.attempt # mover[m].number THEN catalog
       ELSE [catalog EXCEPT !.version = @ + 1, !.attempt = 0, !.to = catalog.holder]
  /\ UNCHANGED <<state, number, since, time, data>> /\ UsersUnchanged

---------------------------------------------------------------------------------
(* While no attempt is under way, a mover deletes what a group has left of the range. It says that the
   group receives it, and then brings nothing. *)

Tidy(m) ==
  /\ mover[m].step = "idle" /\ catalog.attempt = 0
  /\ \E g \in Groups :
       /\ state[g] \in {"given", "receiving"}
       /\ mover' = [mover EXCEPT ![m] = Attempt(catalog.version, g, "empty")]
  /\ UNCHANGED <<state, number, since, time, data, catalog>> /\ UsersUnchanged

Empty(m) ==
  LET g == mover[m].to
  IN /\ mover[m].step = "empty"
     /\ Step(m, g, Others, "receiving", Goes(m, "delete"))
     /\ time' = [time EXCEPT ![g] = Max(@, mover[m].ts)]
     /\ UNCHANGED <<since, data, catalog>> /\ UsersUnchanged

Delete(m) ==
  LET g == mover[m].to
  IN /\ mover[m].step = "delete" /\ mover' = Rests(m)
     /\ IF ~IsOfAttempt(m, g) THEN UNCHANGED <<state, time, data>>
        ELSE /\ state' = [state EXCEPT ![g] = "nothing"]
             /\ IF Value(g, time[g]) = 0 THEN UNCHANGED <<time, data>>
                ELSE data' = With(g, 0) /\ time' = [time EXCEPT ![g] = @ + 1]
     /\ UNCHANGED <<number, since, catalog>> /\ UsersUnchanged

---------------------------------------------------------------------------------

Next ==
  \/ \E g \in Groups : Write(g) \/ Prepare(g) \/ CommitPrepared(g)
  \/ \E m \in Movers :
       \/ Begin(m) \/ Share(m) \/ Receive(m) \/ Close(m) \/ Give(m) \/ Bring(m) \/ Take(m) \/ Record(m)
       \/ GiveBack(m) \/ Recall(m) \/ Ask(m) \/ Reopen(m) \/ Rest(m)
       \/ Tidy(m) \/ Empty(m) \/ Delete(m)

Spec == Init /\ [][Next]_vars

Symmetry == Permutations(Groups) \cup Permutations(Movers)

---------------------------------------------------------------------------------
(* What must hold. *)

OneGroupHoldsTheRange == Cardinality({g \in Groups : state[g] \in Newest}) <= 1

NoWriteIsLost == \A g \in Groups : state[g] \in Newest => Value(g, time[g]) = Len(writes)

(* Or else nobody finds the range, and what is left of it is deleted. *)
TheCatalogNamesTheHolder == catalog.attempt = 0 => state[catalog.holder] \in Newest

(* Whom a read at a timestamp asks: the group that holds the range, if it did so then; or the one that
   held it then, as the catalog says. *)
IsAsked(g, ts) ==
  \/ state[g] \in Newest /\ since[g] <= ts
  \/ \E former \in catalog.formers :
       /\ former.group = g /\ ts < former.until
       /\ \A other \in catalog.formers : other.until \notin (ts + 1)..(former.until - 1)

OlderReadsFindWhatWasThere ==
  \A g \in Groups : \A ts \in 0..time[g] :
    IsAsked(g, ts) => Value(g, ts) = Cardinality({n \in 1..Len(writes) : writes[n] <= ts})

(* Must be violated, or the bounds let nothing happen: the range was written in one group, moved to
   another one, was written there, and has moved again. *)
NothingHappens ==
  ~(Len(writes) = 2 /\ Cardinality(catalog.formers) = 2
      /\ \E former \in catalog.formers : former.until \in (writes[1] + 1)..(writes[2] - 1))
=================================================================================
