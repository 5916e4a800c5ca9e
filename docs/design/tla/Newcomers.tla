------------------------------- MODULE Newcomers -------------------------------
(* SPDX-License-Identifier: Apache-2.0

   How a replica joins a group that it may have belonged to before. Its directory is new, so it has
   forgotten in which terms it voted and which entries it acknowledged. The documentation of the package
   io.kvorum.raft.internal.group.member describes the protocol; Members has the rest of the group. *)
EXTENDS Members

VARIABLE
  step   \* of each replica: whether it votes, asks or learns, or how many entries it must hold to vote

Votes == 0
Learns == MaxLog + 1
Asks == MaxLog + 2
VotesAgain == MaxLog + 3

all == <<vars, step>>

InitAll == Init /\ step = [r \in Replicas |-> Votes]

Max(set) == CHOOSE x \in set : \A y \in set : x >= y

(* Who votes, as this one knows. *)
Named(r) ==
  IF Wrong = "forgets who is to leave" THEN Newest(r).after
  ELSE Newest(r).before \cup Newest(r).after

(* It was removed, and its directory is deleted, once. *)
Forget(r) ==
  /\ step[r] = Votes
  /\ \E entries \in committed :
       LET last == entries[Len(entries)]
       IN last.before = {} /\ r \notin last.after
  /\ step' = [step EXCEPT ![r] = Asks]
  /\ term' = [term EXCEPT ![r] = 0] /\ voted' = [voted EXCEPT ![r] = 0]
  /\ log' = [log EXCEPT ![r] = <<>>]
  /\ votes' = [votes EXCEPT ![r] = {}] /\ leads' = [leads EXCEPT ![r] = FALSE]
  /\ acked' = [acked EXCEPT ![r] = Nobody]
  /\ UNCHANGED committed

(* So many members name the same ones that they meet every majority. It has waited before: elections in
   which its old vote counts are over. *)
LearnFloor(r) ==
  /\ step[r] = Asks
  /\ \E q \in Replicas \ {r} :
       LET members == Named(q) \ {r}
           n == Cardinality(members) + 1
       IN \E asked \in SUBSET members :
            /\ asked # {} /\ Cardinality(asked) = n - n \div 2
            /\ \A x \in asked : step[x] \in {Votes, VotesAgain} /\ Named(x) \ {r} = members
            /\ LET floor == IF Wrong = "follows anybody" THEN 0 ELSE Max({term[x] : x \in asked})
               IN term' = [term EXCEPT ![r] = floor] /\ voted' = [voted EXCEPT ![r] = floor]
  /\ votes' = [q \in Replicas |-> IF r \in votes[q] /\ ~leads[q] THEN {} ELSE votes[q]]
  /\ step' = [step EXCEPT ![r] = Learns]
  /\ UNCHANGED <<log, leads, acked, committed>>

(* It asks a leader that does not count it, and that a majority still follows, what is committed. *)
AskLeader(r, leader) ==
  /\ step[r] = Learns /\ leads[leader]
  /\ r \notin Named(leader)
  /\ Agree({q \in Replicas : term[q] <= term[leader]}, leader)
  /\ \E n \in 1..Len(log[leader]) :
       /\ log[leader][n].term = term[leader] /\ First(log[leader], n) \in committed
       /\ \A m \in (n + 1)..Len(log[leader]) : First(log[leader], m) \notin committed
       /\ step' = [step EXCEPT ![r] = n]
  /\ term' = [term EXCEPT ![r] = Max({@, term[leader]})]
  /\ voted' = [voted EXCEPT ![r] = Max({@, term[leader]})]
  /\ UNCHANGED <<log, votes, leads, acked, committed>>

(* Its log reaches so far, in the term of that leader or a later one. It votes in later terms. *)
HoldAll(r) ==
  /\ step[r] \in 1..MaxLog /\ Len(log[r]) >= step[r] /\ Newest(r).term >= voted[r]
  /\ step' = [step EXCEPT ![r] = VotesAgain]
  /\ UNCHANGED vars

MayVote(r) == step[r] \in {Votes, VotesAgain} \/ (Wrong = "votes at once" /\ step[r] # Asks)

(* Nobody comes back with the directory that it had when it was removed. *)
AddOrRemove(leader) ==
  /\ Change(leader)
  /\ \A r \in log'[leader][Len(log'[leader])].after \ Newest(leader).after : step[r] \notin {Votes, Asks}

NextAll ==
  \/ /\ \E r \in Replicas :
          \/ MayVote(r) /\ Stand(r)
          \/ Lead(r) \/ AddOrRemove(r) \/ EndChange(r)
          \/ \E q \in Replicas \ {r} :
               \/ MayVote(r) /\ Vote(r, q)
               \/ step[r] \in {Votes, VotesAgain} /\ Follow(r, q)
               \/ step[r] \notin {Votes, VotesAgain, Asks} /\ Take(r, q) \* before it is a member, too
     /\ UNCHANGED step
  \/ \E r \in Replicas : Forget(r) \/ LearnFloor(r) \/ HoldAll(r)
  \/ \E r \in Replicas : \E q \in Replicas \ {r} : AskLeader(r, q)

SpecAll == InitAll /\ [][NextAll]_all

(* Must be violated, or the bounds let nothing happen: one that has forgotten all leads again. *)
NobodyComesBack ==
  ~\E r \in Replicas : leads[r] /\ step[r] = VotesAgain
==================================================================================
