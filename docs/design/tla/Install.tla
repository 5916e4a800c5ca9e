-------------------------------- MODULE Install --------------------------------
(* SPDX-License-Identifier: Apache-2.0

   A follower receives a checkpoint while its log ends in entries that were never committed. It may
   crash between any two steps. Ratis purges whole files, which end anywhere in this model.

   The log holds first..last. Its entries in the set dead differ from the committed ones. *)
EXTENDS Naturals

CONSTANTS Wrong, Entries

VARIABLES first, last, dead, checkpoint, incoming, stage, acknowledged
vars == <<first, last, dead, checkpoint, incoming, stage, acknowledged>>

Init ==
  /\ first = 1 /\ last \in 0..Entries /\ acknowledged \in 0..last
  /\ dead = (acknowledged + 1)..last
  /\ checkpoint = 0 /\ incoming = 0 /\ stage = "up"

EndAt(i) == last' = i /\ dead' = dead \cap 1..i
DropAll == first' = checkpoint + 1 /\ last' = checkpoint /\ dead' = {}

(* The first part. A checkpoint whose last entry the log holds is not installed. *)
Receive ==
  /\ stage = "up" /\ stage' = "received"
  /\ incoming' \in {i \in (checkpoint + 1)..Entries : i > last \/ i \in dead}
  /\ IF incoming' \notin dead \/ Wrong = "keeps the log" THEN UNCHANGED <<last, dead>>
     ELSE IF Wrong = "drops the log first" THEN EndAt(first - 1)
     ELSE EndAt(incoming' - 1)
  /\ UNCHANGED <<first, checkpoint, acknowledged>>

Rename ==
  /\ stage = "received" /\ stage' = "renamed" /\ checkpoint' = incoming
  /\ UNCHANGED <<first, last, dead, incoming, acknowledged>>

Purge ==
  /\ stage = "renamed" /\ stage' = "up" /\ acknowledged' = checkpoint
  /\ IF last <= checkpoint THEN DropAll
     ELSE first' \in first..(checkpoint + 1) /\ dead' = dead \cap first'..last /\ last' = last
  /\ UNCHANGED <<checkpoint, incoming>>

(* The next committed entry replaces whatever the log has from its index on. *)
AppendEntry ==
  /\ stage = "up" /\ acknowledged < Entries /\ acknowledged >= checkpoint
  /\ acknowledged' = acknowledged + 1 /\ last' = acknowledged' /\ dead' = dead \cap 1..acknowledged
  /\ UNCHANGED <<first, checkpoint, incoming, stage>>

Restart ==
  /\ stage' = "up" /\ incoming' = 0
  /\ acknowledged' = IF checkpoint > acknowledged THEN checkpoint ELSE acknowledged
  /\ IF last < checkpoint THEN DropAll ELSE UNCHANGED <<first, last, dead>>
  /\ UNCHANGED checkpoint

Spec == Init /\ [][Receive \/ Rename \/ Purge \/ AppendEntry \/ Restart]_vars

(* As a leader, the replica would pass such an entry on as committed. *)
NothingDeadBelowTheCheckpoint == stage = "up" => dead \cap 1..checkpoint = {}

AcknowledgedIsKept == first <= checkpoint + 1 /\ (last >= acknowledged \/ checkpoint >= acknowledged)
================================================================================
