------------------------------ MODULE ReadLeases ------------------------------
(* SPDX-License-Identifier: Apache-2.0

   How a replica with a read lease knows every committed entry without asking. The rules hold for each
   holder by itself, so there is one. The other voters are a majority that may hold any entry at any
   time. A leader does not learn that it was replaced. A hand-over is an election at any moment, and a
   pause is a process that takes no step while time passes.

   Timers count true time. The holder's lease lasts Lease by its own clock, so up to Lease + Drift. A
   leader's clock shows Lease + Drift at the earliest when that much has passed. *)
EXTENDS Naturals, FiniteSets

CONSTANTS MaxIndex, MaxTerm, MaxAsks, Lease, Drift, Wrong

VARIABLES
  term,      \* of the newest leader
  last,      \* the end of its log
  committed, \* by any leader
  named,     \* whether the log names the holder
  alone,     \* the holder was removed, and one voter commits without any match index
  leader,    \* the memory of the leader of each term
  holder,    \* the memory of the holder, and its log
  asks,      \* how many requests the holder has numbered
  messages

vars == <<term, last, committed, named, alone, leader, holder, asks, messages>>

Terms == 1..MaxTerm
Max(a, b) == IF a > b THEN a ELSE b
Less(ticks) == IF ticks > 0 THEN ticks - 1 ELSE 0
Counted == IF Wrong = "ignores drift" THEN Lease ELSE Lease + Drift

NoLease == [left |-> 0, floor |-> 0, number |-> 0, term |-> 0, isOfEarlierStart |-> FALSE]
NewLeader(wait) == [lease |-> NoLease, confirmed |-> 0, wait |-> wait, ending |-> FALSE, end |-> MaxIndex]

Init ==
  /\ term = 1 /\ last = 0 /\ committed = 0 /\ named = FALSE /\ alone = FALSE /\ asks = 0
  /\ leader = [t \in Terms |-> NewLeader(0)]
  /\ holder = [term |-> 1, has |-> 0, noted |-> 0, applied |-> 0, void |-> 0, lease |-> NoLease]
  /\ messages = {}

Tick ==
  /\ leader' = [t \in Terms |-> [leader[t] EXCEPT !.wait = Less(@),
                   !.lease = IF @.left > 1 THEN [@ EXCEPT !.left = @ - 1] ELSE NoLease]]
  /\ holder' = [holder EXCEPT !.lease = IF @.left > 1 THEN [@ EXCEPT !.left = @ - 1] ELSE NoLease]
  /\ messages' = {[m EXCEPT !.left = Less(@)] : m \in {m \in messages : m.left # 1}}
  /\ UNCHANGED <<term, last, committed, named, alone, asks>>

(* ---- the log ---- *)

Write ==
  /\ last < MaxIndex /\ last' = last + 1
  /\ UNCHANGED <<term, committed, named, alone, leader, holder, asks, messages>>

(* H3. The holder notes an entry before it confirms it. *)
Receive ==
  /\ holder.has < last /\ holder.term = term
  /\ holder' = [holder EXCEPT !.has = @ + 1,
                              !.noted = IF Wrong = "notes late" THEN @ ELSE holder.has + 1]
  /\ UNCHANGED <<term, last, committed, named, alone, leader, asks, messages>>

EnterTerm ==
  /\ holder.term < term /\ holder' = [holder EXCEPT !.term = term]
  /\ UNCHANGED <<term, last, committed, named, alone, leader, asks, messages>>

(* An answer in the leader's term also shows that the holder uses no earlier lease. *)
Confirm ==
  /\ holder.term = term
  /\ leader' = [leader EXCEPT ![term].confirmed = holder.has, ![term].wait = 0]
  /\ UNCHANGED <<term, last, committed, named, alone, holder, asks, messages>>

(* H1 and H4. A replaced leader may still commit what a majority had confirmed to it. *)
Commit(t) ==
  LET own == leader[t] IN
  /\ t <= term /\ committed < last /\ committed < own.end
  /\ \/ alone
     \/ /\ own.wait = 0
        /\ \/ own.lease.left = 0 \/ committed < Max(own.lease.floor, own.confirmed)
           \/ Wrong = "commits unconfirmed"
  /\ committed' = committed + 1
  /\ UNCHANGED <<term, last, named, alone, leader, holder, asks, messages>>

Apply ==
  /\ holder.applied < committed /\ holder.applied < holder.has
  /\ holder' = [holder EXCEPT !.applied = @ + 1]
  /\ UNCHANGED <<term, last, committed, named, alone, leader, asks, messages>>

(* ---- leases ---- *)

Ask ==
  /\ asks < MaxAsks /\ asks' = asks + 1
  /\ messages' = messages \cup
       {[kind |-> "ask", number |-> asks + 1, left |-> Lease + Drift, floor |-> 0, term |-> 0]}
  /\ UNCHANGED <<term, last, committed, named, alone, leader, holder>>

(* An entry names or drops the holder, so a new leader proposes it only once it commits. *)
Name ==
  /\ leader[term].wait = 0
  /\ named => leader[term].lease.left = 0
  /\ named' = ~named
  /\ UNCHANGED <<term, last, committed, alone, leader, holder, asks, messages>>

(* A round of probes confirms the leader after the request was sent, so only the newest one grants. *)
Grant(m, t) ==
  LET own == leader[t]
      floor == IF own.lease.left > 0 THEN own.lease.floor ELSE last
  IN /\ m.kind = "ask" /\ (t = term \/ (t < term /\ Wrong = "grants unconfirmed"))
     /\ (named \/ Wrong = "grants unnamed") /\ own.wait = 0 /\ ~own.ending /\ ~alone
     /\ ~own.lease.isOfEarlierStart \/ Wrong = "renews for a new start"
     /\ leader' = [leader EXCEPT ![t].lease =
          [NoLease EXCEPT !.left = Counted, !.floor = floor, !.number = Max(m.number, own.lease.number)]]
     /\ messages' = (messages \ {m}) \cup {[m EXCEPT !.kind = "grant", !.floor = floor, !.term = t]}
     /\ UNCHANGED <<term, last, committed, named, alone, holder, asks>>

Take(m) ==
  /\ m.kind = "grant" /\ messages' = messages \ {m}
  /\ holder' = IF m.number > holder.void \/ Wrong = "takes a returned lease"
               THEN [holder EXCEPT !.lease =
                       [NoLease EXCEPT !.left = m.left, !.floor = m.floor, !.term = m.term]]
               ELSE holder
  /\ UNCHANGED <<term, last, committed, named, alone, leader, asks>>

(* Before a stop, after a refusal, or when the leader asks for it. *)
Return ==
  /\ holder.void < asks
  /\ holder' = [holder EXCEPT !.lease = NoLease, !.void = asks]
  /\ messages' = messages \cup
       {[kind |-> "return", number |-> asks, left |-> 0, floor |-> 0, term |-> 0]}
  /\ UNCHANGED <<term, last, committed, named, alone, leader, asks>>

Returned(m, t) ==
  /\ m.kind = "return" /\ t <= term /\ messages' = messages \ {m}
  /\ leader' = IF leader[t].lease.number <= m.number \/ Wrong = "returns a later lease"
               THEN [leader EXCEPT ![t].lease = NoLease] ELSE leader
  /\ UNCHANGED <<term, last, committed, named, alone, holder, asks>>

(* ---- faults and changes ---- *)

(* The log survives. The notes and the lease do not, and neither does the end of the store. The new
   start gets no lease before that of the earlier start has ended, so its floor is a new one. *)
Restart ==
  /\ holder' = [holder EXCEPT !.noted = 0, !.applied = 0, !.lease = NoLease, !.void = asks]
  /\ messages' = {}
  /\ leader' = [t \in Terms |-> [leader[t] EXCEPT !.lease.isOfEarlierStart = leader[t].lease.left > 0]]
  /\ UNCHANGED <<term, last, committed, named, alone, asks>>

Elect ==
  /\ term < MaxTerm /\ term' = term + 1
  /\ leader' = [leader EXCEPT ![term].end = last, ![term + 1] =
       NewLeader(IF named /\ Wrong # "does not wait" THEN Counted ELSE 0)]
  /\ UNCHANGED <<last, committed, named, alone, holder, asks, messages>>

BeginChange ==
  /\ leader[term].wait = 0 /\ leader' = [leader EXCEPT ![term].ending = TRUE]
  /\ UNCHANGED <<term, last, committed, named, alone, holder, asks, messages>>

Shrink ==
  /\ leader[term].ending /\ (leader[term].lease.left = 0 \/ Wrong = "shrinks at once")
  /\ alone' = TRUE
  /\ UNCHANGED <<term, last, committed, named, leader, holder, asks, messages>>

Next ==
  \/ Tick \/ Write \/ Receive \/ EnterTerm \/ Confirm \/ Apply \/ Ask \/ Name \/ Return
  \/ Restart \/ Elect \/ BeginChange \/ Shrink
  \/ \E t \in Terms : Commit(t) \/ \E m \in messages : Grant(m, t) \/ Returned(m, t)
  \/ \E m \in messages : Take(m)

Spec == Init /\ [][Next]_vars

(* H2. *)
ReadsLocally ==
  /\ holder.lease.left > 0 /\ holder.lease.term = holder.term
  /\ holder.applied >= holder.lease.floor \/ Wrong = "ignores the floor"

KnowsEveryCommit == ReadsLocally => committed <= Max(holder.applied, holder.noted)

NoReadBesideAWriteOfALaterLeader == ~(ReadsLocally /\ holder.term > 1 /\ holder.applied < committed)
=============================================================================
