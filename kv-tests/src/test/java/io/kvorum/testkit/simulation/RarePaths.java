// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.testkit.simulation.kernel.Kernel;
import java.util.Map;

/**
 * The rare paths of the product and of Raft. A long run fails unless some seed reaches each one.
 */
final class RarePaths {

  private RarePaths() {}

  static void list(Kernel kernel) {
    Map.of(
            "a caller gives up between the two phases", "TwoPhaseCommit.finishInDoubt",
            "a coordinator is lost after its decision", "TransactionRecovery.tellParticipants",
            "a participant asks for a lost decision", "LockResolver.end",
            "a move meets a locked key", "RangeMigration.awaitUnlock",
            "a move is broken off", "RangeMigration.reopen",
            "a move is recalled", "RangeMigration.recall",
            "a read over groups pauses their writes", "Snapshots$Round.paused",
            "a timestamp is closed", "ClosedTimestamps.close",
            "a directory turns out to be an older copy", "EligibilityCheck.startAnew",
            "a replica catches up before it votes", "EligibilityCheck.beginToLearn")
        .forEach((what, method) -> kernel.countCalls("rare: " + what, method));
    kernel.countCalls("rare: a holder of a read lease holds up writes", "read.HolderDelays.lapse");
    kernel.countCalls("rare: a scan meets pending writes", "LastWrites.passPending");
    kernel.countCalls("rare: a run assumes a pending write", "OpenTransaction.assume");
    kernel.countCalls("rare: a run on pending writes is dropped", "TransactionCall.dropped");
    kernel.countCalls("rare: a request is refused before the log", "Submission.keptOut");
    kernel.expect("rare: a log is truncated");
    kernel.expect("rare: the watermark overtakes a watch");
    kernel.expect("rare: a file cannot be written");
    kernel.expect("rare: a store fails");
    kernel.countCalls("rare: a session expires", "interpret.Sessions.due");
    kernel.expect("load: OverloadedException");
    kernel.expect("load: DiskFullException");
    kernel.expect("rare: a checkpoint is installed");
  }
}
