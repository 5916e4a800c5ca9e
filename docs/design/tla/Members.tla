-------------------------------- MODULE Members --------------------------------
(* SPDX-License-Identifier: Apache-2.0

   How the members of a Raft group change under Ratis 3.3, and why one at a time. A change is logged
   in two steps: an entry with the members before and after it, which majorities of both must hold, and
   then one with the new members alone. A leader that is elected between the two logs the new members
   at once, and commits them with their majority alone. With one member a change that does no harm:
   each majority before it and each one after it have somebody in common. A configuration names the
   replicas, the bounds, and at most one thing that is done wrong.

   Each entry of a log names the members, and stands for the writes that come with it. Those who lead
   may lose it at any moment, because somebody else may stand for election. *)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Founders,   \* the members at first
  Spare,      \* replicas that can become members
  Wrong,      \* "nothing", or what is done wrong
  MaxTerm,    \* terms
  MaxLog      \* entries of a log

VARIABLES
  term,       \* of each replica: the highest term it knows
  voted,      \* the last term in which it voted
  log,        \* its entries: the term, and the members before and after a change
  votes,      \* who votes for it in its term, until it leads
  leads,      \* whether it was elected in its term
  acked,      \* how many entries of its log each other one has acknowledged in its term
  committed   \* each log that a leader found committed

vars == <<term, voted, log, votes, leads, acked, committed>>

Replicas == Founders \cup Spare

First(entries, n) == SubSeq(entries, 1, n)
IsPrefix(a, b) == Len(a) <= Len(b) /\ First(b, Len(a)) = a

Entry(t, before, after) == [term |-> t, before |-> before, after |-> after]
Newest(r) == IF log[r] = <<>> THEN Entry(0, {}, {}) ELSE log[r][Len(log[r])]
Nobody == [r \in Replicas |-> 0]

Majority(set, members) ==
  2 * Cardinality(IF Wrong = "a removed member counts" THEN set ELSE set \cap members)
    > Cardinality(members)

(* The members that a replica goes by are the newest that it knows, committed or not. *)
Agree(set, r) ==
  /\ Majority(set, Newest(r).after)
  /\ Newest(r).before = {} \/ Majority(set, Newest(r).before)

Init ==
  /\ term = [r \in Replicas |-> IF r \in Founders THEN 1 ELSE 0] /\ voted = term
  /\ log = [r \in Replicas |-> IF r \in Founders THEN <<Entry(1, {}, Founders)>> ELSE <<>>]
  /\ \E leader \in Founders :
       leads = [r \in Replicas |-> r = leader]
  /\ votes = [r \in Replicas |-> {}]
  /\ acked = [r \in Replicas |-> Nobody]
  /\ committed = {<<Entry(1, {}, Founders)>>}

Stand(r) ==
  /\ r \in Newest(r).before \cup Newest(r).after /\ term[r] < MaxTerm
  /\ term' = [term EXCEPT ![r] = @ + 1]
  /\ voted' = [voted EXCEPT ![r] = term[r] + 1]
  /\ votes' = [votes EXCEPT ![r] = {r}]
  /\ leads' = [leads EXCEPT ![r] = FALSE]
  /\ acked' = [acked EXCEPT ![r] = Nobody]
  /\ UNCHANGED <<log, committed>>

Vote(r, candidate) ==
  /\ votes[candidate] # {}
  /\ term[candidate] >= term[r] /\ term[candidate] > voted[r]
  /\ \/ Newest(candidate).term > Newest(r).term
     \/ Newest(candidate).term = Newest(r).term /\ Len(log[candidate]) >= Len(log[r])
  /\ term' = [term EXCEPT ![r] = term[candidate]]
  /\ voted' = [voted EXCEPT ![r] = term[candidate]]
  /\ votes' = [votes EXCEPT ![r] = {}, ![candidate] = @ \cup {r}]
  /\ leads' = [leads EXCEPT ![r] = FALSE]
  /\ acked' = [acked EXCEPT ![r] = Nobody]
  /\ UNCHANGED <<log, committed>>

(* Its first entry ends a change that was under way. *)
Lead(r) ==
  /\ votes[r] # {} /\ Agree(votes[r], r) /\ Len(log[r]) < MaxLog
  /\ leads' = [leads EXCEPT ![r] = TRUE]
  /\ votes' = [votes EXCEPT ![r] = {}]
  /\ log' = [log EXCEPT ![r] = Append(@, Entry(term[r], {}, Newest(r).after))]
  /\ UNCHANGED <<term, voted, acked, committed>>

(* What a leader finds committed when the others have acknowledged so much. *)
Agreed(leader, acks) ==
  {First(log[leader], n) : n \in {n \in 1..Len(log[leader]) :
    /\ log[leader][n].term = term[leader]
    /\ Agree({leader} \cup {r \in Replicas : acks[r] >= n}, leader)}}

(* It takes the first n entries of the leader, and acknowledges them. *)
Take(r, leader) ==
  /\ leads[leader] /\ term[leader] >= term[r]
  /\ \E n \in (acked[leader][r] + 1)..Len(log[leader]) :
       LET sent == First(log[leader], n)
           acks == [acked[leader] EXCEPT ![r] = n]
       IN /\ log' = [log EXCEPT ![r] = IF IsPrefix(sent, @) THEN @ ELSE sent]
          /\ acked' = [acked EXCEPT ![r] = Nobody, ![leader] = acks]
          /\ committed' = committed \cup Agreed(leader, acks)
  /\ term' = [term EXCEPT ![r] = term[leader]]
  /\ votes' = [votes EXCEPT ![r] = {}]
  /\ leads' = [leads EXCEPT ![r] = FALSE]
  /\ UNCHANGED voted

Follow(r, leader) == r \in Newest(leader).before \cup Newest(leader).after /\ Take(r, leader)

---------------------------------------------------------------------------------
(* The change. *)

(* A leader begins one when all that it has logged is committed, its first entry included. *)
MayChange(leader) ==
  /\ leads[leader] /\ Newest(leader).before = {} /\ Len(log[leader]) < MaxLog
  /\ log[leader] \in committed

Changes(members) ==
  {members \cup {r} : r \in Replicas \ members}
    \cup {members \ {r} : r \in members}
    \cup (IF Wrong = "replaces a member in one change"
            THEN {(members \ {r}) \cup {q} : r \in members, q \in Replicas \ members}
            ELSE {})

Change(leader) ==
  /\ MayChange(leader)
  /\ \E members \in Changes(Newest(leader).after) :
       /\ leader \in members \* it hands leadership over before
       /\ log' = [log EXCEPT ![leader] =
            Append(@, Entry(term[leader], Newest(leader).after, members))]
  /\ UNCHANGED <<term, voted, votes, leads, acked, committed>>

EndChange(leader) ==
  /\ leads[leader] /\ Newest(leader).before # {} /\ Len(log[leader]) < MaxLog
  /\ log[leader] \in committed
  /\ log' = [log EXCEPT ![leader] = Append(@, Entry(term[leader], {}, Newest(leader).after))]
  /\ UNCHANGED <<term, voted, votes, leads, acked, committed>>

Next ==
  \E r \in Replicas :
    \/ Stand(r) \/ Lead(r) \/ Change(r) \/ EndChange(r)
    \/ \E q \in Replicas \ {r} : Vote(r, q) \/ Follow(r, q)

Spec == Init /\ [][Next]_vars

Symmetry == Permutations(Founders) \cup Permutations(Spare)

---------------------------------------------------------------------------------
(* What must hold. *)

OneLeaderATerm == \A r, q \in Replicas : r # q /\ leads[r] /\ leads[q] => term[r] # term[q]

(* The last entry of a committed log tells in which term it was committed. *)
LeadersHoldWhatIsCommitted ==
  \A r \in Replicas, entries \in committed :
    leads[r] /\ term[r] >= entries[Len(entries)].term => IsPrefix(entries, log[r])

(* Must be violated, or the bounds let nothing happen: a replica that has joined leads, and an entry
   of its own is committed. *)
NothingHappens ==
  ~\E r \in Spare, entries \in committed : leads[r] /\ entries[Len(entries)].term = term[r]
==================================================================================
