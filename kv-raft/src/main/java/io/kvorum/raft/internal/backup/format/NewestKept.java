// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.Commit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last commit that the backups of one group have kept.
 *
 * @param history the id of its history; null if the group had none
 */
public record NewestKept(Commit last, @Nullable UUID history) {

  /** Reads a folder of one group, or one backup; empty if nothing is kept there. */
  public static Optional<NewestKept> in(Path source) throws IOException {
    if (!Files.isDirectory(source)) {
      return Optional.empty();
    } else if (BackupManifest.isBackup(source)) {
      return Optional.of(of(BackupManifest.read(source)));
    }
    return of(new RestorePlan(source));
  }

  /** Empty if nothing is kept in the plan's folder. */
  public static Optional<NewestKept> of(RestorePlan plan) throws IOException {
    return Stream.concat(
            plan.backups().stream().map(NewestKept::of),
            plan.keptRuns().stream().map(run -> of(run.end(), run.history())))
        .filter(kept -> !plan.histories().isSetAside(kept.last().position()))
        .max(Comparator.comparing(kept -> kept.last().position(), Positions.ORDER));
  }

  private static NewestKept of(BackupManifest backup) {
    return of(backup.backup().last(), backup.history());
  }

  private static NewestKept of(Commit last, HistoryName history) {
    return new NewestKept(last, history.isNone() ? null : history.id());
  }
}
