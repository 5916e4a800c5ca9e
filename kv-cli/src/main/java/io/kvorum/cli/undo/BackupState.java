// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.AnnouncedKeys;
import io.kvorum.raft.internal.tools.RestoredState;
import java.io.IOException;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** A moment of the backups. */
record BackupState(RestoredState restored, boolean isSharded) implements State {

  @Override
  public Walk walk(KeyRange range) throws IOException {
    Iterator<RestoredState.Piece> pieces = restored.pieces(range, isSharded).iterator();
    return new Walk() {
      private @Nullable Walk piece;

      @Override
      public @Nullable Version next() {
        Version next = piece == null ? null : piece.next();
        while (next == null && pieces.hasNext()) {
          close();
          piece = new PieceWalk(restored, pieces.next());
          next = piece.next();
        }
        return next;
      }

      @Override
      public void close() {
        if (piece != null) {
          piece.close();
        }
      }
    };
  }

  private static final class PieceWalk implements Walk {
    private final RestoredState restored;
    private final StoreReader store;
    private final AnnouncedKeys announced;
    private final MvccCursor cursor;

    PieceWalk(RestoredState restored, RestoredState.Piece piece) {
      this.restored = restored;
      this.store = piece.store();
      this.announced = new AnnouncedKeys(store, piece.keys());
      this.cursor = store.openCursor(piece.keys(), store.lastCommitTs(), false);
    }

    @Override
    public @Nullable Version next() {
      if (!cursor.next()) {
        return null;
      }
      KeyValue entry = cursor.entry();
      return new Version(
          entry,
          announced.expireAt(cursor),
          cursor.commitTs(),
          () -> restored.openStream(store, entry.key()));
    }

    @Override
    public void close() {
      try (announced) {
        cursor.close();
      }
    }
  }
}
