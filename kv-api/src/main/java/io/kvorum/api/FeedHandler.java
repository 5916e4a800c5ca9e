// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.List;
import java.util.stream.Stream;

/**
 * The receiver of a {@link KvMap#feed}, such as a search index or another database. One thread
 * calls all methods. After any exception the feed backs off, asks for the {@link #position}, and
 * resumes there.
 *
 * <p>Store the position atomically with the changes, and each commit takes effect exactly once.
 * Store it after them, and each commit takes effect at least once.
 *
 * <pre>{@code
 * class Copier implements FeedHandler<String, String> {
 *   long position; // keep it wherever the copy is kept
 *
 *   public long position() {
 *     return position;
 *   }
 *
 *   public void reload(Stream<MapChange<String, String>> entries, long at) {
 *     copy.clear();
 *     apply(entries.toList(), at);
 *   }
 *
 *   public void apply(List<MapChange<String, String>> changes, long at) {
 *     changes.forEach(change -> copy.compute(change.key(), (key, old) -> change.value()));
 *     position = at;
 *   }
 * }
 *
 * BackgroundTask feed = articles.feed(new Copier());
 * }</pre>
 */
public interface FeedHandler<K, V> {

  /**
   * Returns the position that {@link #reload} or {@link #apply} has stored last; 0 to start with a
   * reload.
   */
  long position() throws Exception;

  /**
   * Replaces all content with these entries, and stores the position. This is called at position 0,
   * for a {@link KvMap#clear}, and when the commits after the position are gone, because of the
   * store's retention, a restore, or a return to snapshots of its disks. If the replacement is not
   * atomic, store position 0 first.
   *
   * @param entries one snapshot in key order, without removals; valid during this call only. The
   *     store keeps its old versions meanwhile, as for a {@link KvSnapshot}
   */
  void reload(Stream<MapChange<K, V>> entries, long position) throws Exception;

  /**
   * Applies one commit, and stores the position. In a sharded store, a transaction arrives as one
   * commit for each group, and a {@code clear} may arrive as removals.
   *
   * <p>Entries that have expired since the last position arrive as removals, alone or with the next
   * commit. If tens of thousands have expired, some arrive beforehand with the last position again.
   *
   * @param changes one for each key. While only other keys change, an empty list arrives every ten
   *     seconds, which keeps the position within the retention
   * @param position the commit timestamp, or a timestamp up to which nothing else has changed
   */
  void apply(List<MapChange<K, V>> changes, long position) throws Exception;
}
