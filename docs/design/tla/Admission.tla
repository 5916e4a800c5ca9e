------------------------------- MODULE Admission -------------------------------
(* SPDX-License-Identifier: Apache-2.0

   How a replica that lost its data directory comes back into its Raft group. The documentation of
   the package io.kvorum.raft.internal.group.member describes the protocol. A configuration names the replicas, the
   bounds, and at most one thing that is done wrong.

   An entry of a log is the term in which it was made. A vote counts until the candidate gives up, and
   an acknowledgement until the leader steps down, even if the replica that gave it has lost its
   directory since. Messages that only make a replica refuse more (heartbeats, refused votes) are left
   out. *)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Replicas,
  Wrong,      \* "nothing", or what is done wrong
  New,        \* whether no directory was ever admitted; otherwise all are, and one leads in term 1
  MaxTerm,    \* terms
  MaxLog,     \* entries of a log
  MaxLost     \* replicas whose directory is lost, each once

VARIABLES
  step,       \* of each replica: "asking", "learning" or "admitted"
  term,       \* the highest term it knows; it hears no leader of a lower one
  voted,      \* it votes only in terms above this one
  log,        \* its entries
  votes,      \* who votes for it in its term; a majority makes it the leader
  acked,      \* how many entries of its log each other one has acknowledged in its term
  company,    \* replicas with which it began the group, as long as they keep that directory
  since,      \* entries that were made since it began to learn
  committed,  \* each log that a leader found committed
  lost        \* replicas whose directory was lost

vars == <<step, term, voted, log, votes, acked, company, since, committed, lost>>

N == Cardinality(Replicas)
Majority(set) == 2 * Cardinality(set) > N
Others(r) == Replicas \ {r}
Missing == {r \in Replicas : step[r] # "admitted"}
Leads(r) == Majority(votes[r])

Max(set) == CHOOSE x \in set : \A y \in set : x >= y
Last(entries) == IF entries = <<>> THEN 0 ELSE entries[Len(entries)]
First(entries, n) == SubSeq(entries, 1, n)
IsPrefix(a, b) == Len(a) <= Len(b) /\ First(b, Len(a)) = a

Nobody == [r \in Replicas |-> 0]

Init ==
  /\ step = [r \in Replicas |-> IF New THEN "asking" ELSE "admitted"]
  /\ term = [r \in Replicas |-> IF New THEN 0 ELSE 1] /\ voted = term
  /\ log = [r \in Replicas |-> <<>>]
  /\ \E leader \in Replicas :
       votes = [r \in Replicas |-> IF ~New /\ r = leader THEN Replicas ELSE {}]
  /\ acked = [r \in Replicas |-> Nobody]
  /\ company = [r \in Replicas |-> {}] /\ since = [r \in Replicas |-> {}]
  /\ committed = {} /\ lost = {}

---------------------------------------------------------------------------------
(* Raft. *)

AdmissionUnchanged == UNCHANGED <<step, company, lost>>

(* In a group of two, nobody can be elected without the replica that learns. Its vote does no harm:
   the other one must vote too, and holds all that was committed. *)
MayVote(r) ==
  \/ step[r] = "admitted"
  \/ step[r] = "learning" /\ (N = 2 \/ Wrong = "votes before the new entry")

MayFollow(r) == step[r] # "asking" \/ Wrong = "follows before it knows the floor"

Stand(r) ==
  /\ MayVote(r) /\ term[r] < MaxTerm
  /\ term' = [term EXCEPT ![r] = @ + 1]
  /\ voted' = [voted EXCEPT ![r] = term[r] + 1]
  /\ votes' = [votes EXCEPT ![r] = {r}]
  /\ acked' = [acked EXCEPT ![r] = Nobody]
  /\ UNCHANGED <<log, since, committed>> /\ AdmissionUnchanged

Vote(r, candidate) ==
  /\ MayVote(r) /\ votes[candidate] # {} /\ ~Leads(candidate)
  /\ term[candidate] >= term[r] /\ term[candidate] > voted[r]
  /\ \/ Last(log[candidate]) > Last(log[r])
     \/ Last(log[candidate]) = Last(log[r]) /\ Len(log[candidate]) >= Len(log[r])
  /\ term' = [term EXCEPT ![r] = term[candidate]]
  /\ voted' = [voted EXCEPT ![r] = term[candidate]]
  /\ votes' = [votes EXCEPT ![r] = {}, ![candidate] = @ \cup {r}]
  /\ acked' = [acked EXCEPT ![r] = Nobody]
  /\ UNCHANGED <<log, since, committed>> /\ AdmissionUnchanged

MakeEntry(leader) ==
  /\ Leads(leader) /\ Len(log[leader]) < MaxLog
  /\ log' = [log EXCEPT ![leader] = Append(@, term[leader])]
  /\ since' = [r \in Replicas |->
       IF step[r] = "learning" THEN since[r] \cup {<<Len(log'[leader]), term[leader]>>} ELSE {}]
  /\ UNCHANGED <<term, voted, votes, acked, committed>> /\ AdmissionUnchanged

(* It takes the first n entries of the leader, and acknowledges them. *)
Follow(r, leader) ==
  /\ MayFollow(r) /\ Leads(leader) /\ term[leader] >= term[r]
  /\ \E n \in 1..Len(log[leader]) :
       LET sent == First(log[leader], n)
       IN /\ log' = [log EXCEPT ![r] = IF IsPrefix(sent, @) THEN @ ELSE sent]
          /\ acked' = [acked EXCEPT ![r] = Nobody, ![leader][r] = Max({@, n})]
  /\ term' = [term EXCEPT ![r] = term[leader]]
  /\ votes' = [votes EXCEPT ![r] = {}]
  /\ UNCHANGED <<voted, since, committed>> /\ AdmissionUnchanged

Commit(leader) ==
  /\ Leads(leader)
  /\ \E n \in 1..Len(log[leader]) :
       /\ log[leader][n] = term[leader]
       /\ Majority({leader} \cup {r \in Replicas : acked[leader][r] >= n})
       /\ committed' = committed \cup {First(log[leader], n)}
  /\ UNCHANGED <<term, voted, log, votes, acked, since>> /\ AdmissionUnchanged

---------------------------------------------------------------------------------
(* A directory is lost, or replaced by an older copy and found out. Only a minority may be missing at
   a time, or one of two. A replica that was never admitted counts as missing. *)

LoseDirectory(r) ==
  /\ r \notin lost /\ Cardinality(lost) < MaxLost
  /\ Cardinality(Missing \cup {r}) <= IF N = 2 THEN 1 ELSE (N - 1) \div 2
  /\ lost' = lost \cup {r}
  /\ step' = [step EXCEPT ![r] = IF Wrong = "votes at once" THEN "admitted" ELSE "asking"]
  /\ \E n \in 0..Len(log[r]) :
       /\ log' = [log EXCEPT ![r] = First(@, n)]
       /\ term' = [term EXCEPT ![r] = Last(log'[r])]
       /\ voted' = [voted EXCEPT ![r] = Last(log'[r])]
  /\ votes' = [votes EXCEPT ![r] = {}] /\ acked' = [acked EXCEPT ![r] = Nobody]
  /\ company' = [q \in Replicas |->
       IF q = r THEN {}
       ELSE IF Wrong = "takes a copy for the first" THEN company[q]
       ELSE company[q] \ {r}]
  /\ since' = [since EXCEPT ![r] = {}]
  /\ UNCHANGED committed

Enough == IF Wrong = "asks too few" THEN N - N \div 2 - 1 ELSE N - N \div 2

(* It waits before it asks: the elections that were under way when the directory was lost are over. *)
LearnFloor(r) ==
  /\ step[r] = "asking"
  /\ \E asked \in SUBSET (Others(r) \ Missing) :
       /\ Cardinality(asked) = Enough
       /\ LET floor == Max({term[q] : q \in asked \cup {r}})
          IN term' = [term EXCEPT ![r] = floor] /\ voted' = [voted EXCEPT ![r] = floor]
  /\ votes' = IF Wrong = "asks during an election" THEN votes
              ELSE [q \in Replicas |-> IF r \in votes[q] /\ ~Leads(q) THEN {} ELSE votes[q]]
  /\ step' = [step EXCEPT ![r] = "learning"]
  /\ UNCHANGED <<log, acked, company, since, committed, lost>>

(* It holds a committed entry that was made after it began to learn. *)
Admit(r) ==
  /\ step[r] = "learning"
  /\ \E entry \in since[r] :
       /\ \E entries \in committed :
            /\ Len(entries) >= entry[1] /\ entries[entry[1]] = entry[2]
            /\ IsPrefix(First(entries, entry[1]), log[r])
       /\ voted' = [voted EXCEPT ![r] = Max({@, entry[2]})]
  /\ step' = [step EXCEPT ![r] = "admitted"]
  /\ since' = [since EXCEPT ![r] = {}]
  /\ UNCHANGED <<term, log, votes, acked, company, committed, lost>>

(* A first start: a majority, this one included, was never admitted, so nothing was promised yet. *)
BeginGroup(r) ==
  /\ step[r] = "asking"
  /\ \E asked \in SUBSET Others(r) :
       /\ Majority(asked \cup {r})
       /\ IF Wrong = "begins with who never voted"
            THEN \A q \in asked : term[q] = 0
            ELSE asked \subseteq Missing
       /\ company' = [company EXCEPT ![r] = asked]
  /\ step' = [step EXCEPT ![r] = "admitted"]
  /\ UNCHANGED <<term, voted, log, votes, acked, since, committed, lost>>

(* A replica that began the group knows this directory from then: it has never promised anything. *)
JoinCompany(r) ==
  /\ step[r] = "asking"
  /\ \E q \in Others(r) \ Missing : r \in company[q]
  /\ step' = [step EXCEPT ![r] = "admitted"]
  /\ UNCHANGED <<term, voted, log, votes, acked, company, since, committed, lost>>

Next ==
  \E r \in Replicas :
    \/ Stand(r) \/ MakeEntry(r) \/ Commit(r)
    \/ \E q \in Others(r) : Vote(r, q) \/ Follow(r, q)
    \/ LoseDirectory(r) \/ LearnFloor(r) \/ Admit(r)
    \/ BeginGroup(r) \/ JoinCompany(r)

Spec == Init /\ [][Next]_vars

Symmetry == Permutations(Replicas)

---------------------------------------------------------------------------------
(* What must hold. *)

OneLeaderATerm ==
  \A r, q \in Replicas : r # q /\ Leads(r) /\ Leads(q) => term[r] # term[q]

(* The last entry of a committed log tells in which term it was committed. *)
LeadersHoldWhatIsCommitted ==
  \A r \in Replicas, entries \in committed :
    Leads(r) /\ term[r] >= Last(entries) => IsPrefix(entries, log[r])

(* Must be violated, or the bounds let nothing happen: a replica that lost its directory is admitted
   again, leads, and an entry of its own is committed. *)
NothingHappens ==
  ~\E r \in lost \ Missing, entries \in committed : Leads(r) /\ Last(entries) = term[r]
==================================================================================
