----------------------------- MODULE Formation -----------------------------
(* How instances with the same seeds form one cluster.                     *)
(*                                                                         *)
(* An instance asks its seeds one by one. It may stop or give up a round   *)
(* at any time, which also stands for each split of the network. DNS shows *)
(* each instance its own part of the seeds. That part only grows, and it   *)
(* always holds Common, so any two parts overlap.                          *)
(*                                                                         *)
(* The outsider is a node that is no seed: a learner, or the replica of a  *)
(* recovery. It greets the seeds. While it holds data, all seeds may lose  *)
(* their disks. The one assumption on time: an instance that starts        *)
(* listens until the greeting of a running outsider has arrived.           *)
EXTENDS Naturals, FiniteSets

CONSTANTS Instances, \* numbers: their order is that of the ids
          Common,    \* the seeds that DNS shows to every instance
          Outsider,  \* whether there is one
          Wrong      \* "", or the rule that is broken

VARIABLES dns,     \* the seeds that an instance would look up now
          asking,  \* those of its round; {} between rounds
          heard,   \* those that have answered "empty" in this round
          agreed,  \* whether each of them has told the view that the round gives
          view,    \* what it tells others; {} if it has none
          cluster, \* the founder of the cluster in its directory; 0 if that is empty
          kept,    \* the founder of the cluster in the outsider's directory; 0 if that is empty
          port,    \* "listens" after a start, then "quiet"; "greeted" once it has heard of data
          second   \* whether a cluster was founded while another one had a member

vars == <<dns, asking, heard, agreed, view, cluster, kept, port, second>>

Lowest(S) == CHOOSE i \in S : \A j \in S : i <= j

Init == /\ dns \in [Instances -> {S \in SUBSET Instances : Common \subseteq S}]
        /\ asking = [i \in Instances |-> {}]
        /\ heard = [i \in Instances |-> {}]
        /\ agreed = [i \in Instances |-> TRUE]
        /\ view = [i \in Instances |-> {}]
        /\ cluster = [i \in Instances |-> 0]
        /\ kept = 0
        /\ port = [i \in Instances |-> "quiet"]
        /\ second = FALSE

EndRound(i, itsView) == /\ asking' = [asking EXCEPT ![i] = {}]
                        /\ heard' = [heard EXCEPT ![i] = {}]
                        /\ agreed' = [agreed EXCEPT ![i] = TRUE]
                        /\ view' = [view EXCEPT ![i] = itsView]

Learn(i, j) == /\ dns' = [dns EXCEPT ![i] = @ \cup {j}]
               /\ UNCHANGED <<asking, heard, agreed, view, cluster, second>>

Begin(i) == /\ cluster[i] = 0 /\ asking[i] = {}
            /\ asking' = [asking EXCEPT ![i] = dns[i]]
            /\ heard' = [heard EXCEPT ![i] = dns[i] \cap {i}]
            /\ UNCHANGED <<dns, agreed, view, cluster, second>>

HearEmpty(i, j) == /\ j \in asking[i] \ heard[i] /\ cluster[j] = 0 /\ port[j] # "greeted"
                   /\ heard' = [heard EXCEPT ![i] = @ \cup {j}]
                   /\ agreed' = [agreed EXCEPT ![i] = @ /\ view[j] = asking[i]]
                   /\ UNCHANGED <<dns, asking, view, cluster, second>>

Join(i, j) == /\ j \in asking[i] \ heard[i] /\ cluster[j] # 0
              /\ cluster' = [cluster EXCEPT ![i] = cluster[j]]
              /\ EndRound(i, {})
              /\ UNCHANGED <<dns, second>>

Complete(i) == IF Wrong = "a majority is enough"
               THEN 2 * Cardinality(heard[i]) > Cardinality(asking[i])
               ELSE asking[i] # {} /\ heard[i] = asking[i]

Founds(i) == /\ i = Lowest(heard[i])
             /\ agreed[i] \/ Wrong = "views are not compared"

Finish(i) == /\ Complete(i) /\ port[i] = "quiet"
             /\ IF Founds(i)
                THEN /\ cluster' = [cluster EXCEPT ![i] = i]
                     /\ second' = (second \/ kept # 0 \/ \E j \in Instances : cluster[j] # 0)
                     /\ EndRound(i, {})
                ELSE EndRound(i, asking[i]) /\ UNCHANGED <<cluster, second>>
             /\ UNCHANGED dns

\* A seed does not answer, or the instance starts again.
GiveUp(i) == EndRound(i, {}) /\ UNCHANGED <<dns, cluster, second>>

\* Any disks may be lost, as long as the outsider is left, or a member that all have as a seed.
LoseDisk(i) == /\ cluster[i] # 0
               /\ kept # 0 \/ \E j \in Common \ {i} : cluster[j] # 0
               /\ cluster' = [cluster EXCEPT ![i] = 0]
               /\ UNCHANGED <<dns, asking, heard, agreed, view, second>>

\* Without data at the outsider no greeting comes, and the time of listening changes nothing.
Start(i) == port' = [port EXCEPT ![i] = IF kept = 0 THEN "quiet" ELSE "listens"]

Greets == Wrong # "only members that count a seed call it"

\* The outsider joins, and greets the seeds at its start.
Keep(j) == /\ Outsider /\ kept = 0 /\ cluster[j] # 0
           /\ kept' = cluster[j]
           /\ port' = [i \in Instances |-> IF Greets /\ i \in Common THEN "greeted" ELSE port[i]]
           /\ UNCHANGED <<dns, asking, heard, agreed, view, cluster, second>>

Listen(i) == /\ port[i] = "listens"
             /\ port' = [port EXCEPT ![i] = IF Greets /\ i \in Common THEN "greeted" ELSE "quiet"]
             /\ UNCHANGED <<dns, asking, heard, agreed, view, cluster, kept, second>>

\* An instance joins the node that has greeted it.
JoinOutsider(i) == /\ cluster[i] = 0 /\ port[i] = "greeted"
                   /\ cluster' = [cluster EXCEPT ![i] = kept]
                   /\ EndRound(i, {})
                   /\ UNCHANGED <<dns, second>>

Next == \E i \in Instances :
          \/ /\ \/ Begin(i) \/ Finish(i) \/ JoinOutsider(i)
                \/ \E j \in Instances : Learn(i, j) \/ HearEmpty(i, j) \/ Join(i, j)
             /\ UNCHANGED <<kept, port>>
          \/ (GiveUp(i) \/ LoseDisk(i)) /\ Start(i) /\ UNCHANGED kept
          \/ Keep(i) \/ Listen(i)

Spec == Init /\ [][Next]_vars

FormsOnce == ~second

\* Violated, to show that the model gets somewhere.
NotAllJoin == \E i \in Instances : cluster[i] = 0
=============================================================================
