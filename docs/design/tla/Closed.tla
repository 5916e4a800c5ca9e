-------------------------------- MODULE Closed --------------------------------
(* SPDX-License-Identifier: Apache-2.0

   How the leader of a quiet group promises, without an entry, that nothing more commits up to its clock.
   The group is one log that loses nothing. A leader does not learn that it was replaced, and each one
   has a clock of its own, which may show anything at any time. *)
EXTENDS Naturals, FiniteSets

CONSTANTS MaxTs, MaxTerm, Ahead, Wrong

VARIABLES
  term,      \* of the leader whose entries commit
  last,      \* the time of the log
  ceiling,   \* in the log
  commits,   \* the timestamps at which keys have changed
  proposed,  \* entries that are stamped, and not applied
  floor,     \* of each leader, in its memory: its hints are above it
  applied,   \* of each leader: last and ceiling as it has applied them
  promise    \* one of the answers; it must hold for ever

vars == <<term, last, ceiling, commits, proposed, floor, applied, promise>>

Terms == 1..MaxTerm
None == [ts |-> 0, term |-> 0]
Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b

Init ==
  /\ term = 1 /\ last = 0 /\ ceiling = None /\ commits = {} /\ proposed = {}
  /\ floor = [t \in Terms |-> 0]
  /\ applied = [t \in Terms |-> [last |-> 0, ceiling |-> None]]
  /\ promise = <<0, 0>>

Propose(kind, clock) ==
  /\ Cardinality(proposed) < 2
  /\ LET hint == IF Wrong = "stamps by its clock" THEN clock ELSE Max(clock, floor[term] + 1)
     IN proposed' = proposed \cup {[kind |-> kind, hint |-> hint]}
  /\ UNCHANGED <<term, last, ceiling, commits, floor, applied, promise>>

(* Entries need not reach the log in the order of their hints. *)
Apply(entry) ==
  LET lowest == IF ceiling.term = term \/ Wrong = "ignores the ceiling" THEN 0 ELSE ceiling.ts + 1
      now == Max(last + 1, Max(entry.hint, lowest))
  IN /\ now <= MaxTs
     /\ last' = now
     /\ commits' = IF entry.kind = "write" THEN commits \cup {now} ELSE commits
     /\ ceiling' = CASE entry.kind = "ceiling" -> [ts |-> now + Ahead, term |-> term]
                     [] entry.kind = "clock" -> None
                     [] OTHER -> ceiling
     /\ applied' = [applied EXCEPT ![term] = [last |-> last', ceiling |-> ceiling']]
     /\ proposed' = proposed \ {entry}
     /\ UNCHANGED <<term, floor, promise>>

(* Entries of the old leader commit before those of the new one, or never. *)
Elect ==
  /\ term < MaxTerm
  /\ term' = term + 1 /\ proposed' = {}
  /\ applied' = [applied EXCEPT ![term'] = [last |-> last, ceiling |-> ceiling]]
  /\ UNCHANGED <<last, ceiling, commits, floor, promise>>

Close(t, clock) ==
  /\ promise = <<0, 0>> /\ t <= term
  /\ t < term \/ proposed = {} \/ Wrong = "closes while it writes"
  /\ applied[t].ceiling.term = t
  /\ floor' = [floor EXCEPT ![t] = Max(@, clock)]
  /\ promise' = <<applied[t].last,
                  IF Wrong = "closes beyond" THEN clock ELSE Min(clock, applied[t].ceiling.ts)>>
  /\ UNCHANGED <<term, last, ceiling, commits, proposed, applied>>

Next ==
  \/ \E kind \in {"write", "ceiling", "clock"}, clock \in 1..MaxTs : Propose(kind, clock)
  \/ \E entry \in proposed : Apply(entry)
  \/ Elect
  \/ \E t \in Terms, clock \in 1..MaxTs : Close(t, clock)

Spec == Init /\ [][Next]_vars

PromiseHolds == \A ts \in commits : ts <= promise[1] \/ ts > promise[2]

(* Must be violated: a promise is made, and a later leader writes behind it. *)
NothingFollowsAPromise == ~(promise[2] > promise[1] /\ term > 1 /\ \E ts \in commits : ts > promise[2])
================================================================================
