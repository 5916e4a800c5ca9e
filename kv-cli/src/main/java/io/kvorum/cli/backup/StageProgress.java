// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.backup;

import io.kvorum.cli.text.Progress;
import io.kvorum.raft.internal.tools.StageMeter;

/** Shows the progress of one stage of a backup, check or restore. */
final class StageProgress implements StageMeter {

  private final Progress progress;
  private long done;

  StageProgress(String task, String unit, long total) {
    progress = new Progress(task, unit, total);
  }

  @Override
  public void advance(long units) {
    done += units;
    progress.reached(done);
  }

  @Override
  public void close() {
    progress.close();
  }
}
