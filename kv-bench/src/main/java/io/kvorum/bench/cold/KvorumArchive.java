// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.cold;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One table with one index. */
public final class KvorumArchive implements Archive {

  private static final String INDEX = "by-owner";

  private final ReplicatedKv kv;
  private final Table<Long, Document> table;

  public KvorumArchive(ReplicatedKv kv) {
    this.kv = kv.withTimeout(Duration.ofMinutes(1));
    table =
        Table.builder("documents", Document.class, "id", Long.class)
            .index(INDEX, "owner", "revision")
            .open(this.kv);
  }

  @Override
  public void insert(List<Document> documents) {
    table.insertAll(documents);
  }

  @Override
  public @Nullable Document get(long id) {
    return table.get(id);
  }

  @Override
  public int revise(List<Long> ids, long revision) {
    if (ids.size() == 1) {
      return revise(table, ids.get(0), revision);
    }
    return kv.transact(tx -> {
      List<Document> revised =
          table.in(tx).getAll(ids).values().stream().map(old -> at(old, revision)).toList();
      table.in(tx).putAll(revised);
      return revised.size();
    });
  }

  @Override
  public int derive(long id, List<Long> sources) {
    return kv.transact(tx -> {
      long sum = table.in(tx).getAll(sources).values().stream().mapToLong(Document::revision).sum();
      return revise(table.in(tx), id, sum / sources.size());
    });
  }

  private static int revise(Table<Long, Document> documents, long id, long revision) {
    return documents.update(id, old -> at(old, revision)) == null ? 0 : 1;
  }

  private static Document at(Document old, long revision) {
    return new Document(old.id(), old.owner(), revision, old.text());
  }

  @Override
  public List<Document> page(int owner) {
    return table.entriesBy(INDEX).under(owner).map(KvEntry::getValue).page(null, PAGE).items();
  }
}
