// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv tables rows}. */
@Command(
    name = "rows",
    mixinStandardHelpOptions = true,
    description = "Lists rows in the order of their primary keys, or of an index.",
    footer = {"", "Exit code: 0 done, 1 a row is damaged or it failed, 2 invalid arguments."})
final class ListRowsCommand implements Callable<Integer> {

  private static final int PAGE_ROWS = 200;

  @Mixin private TableOptions options = new TableOptions();
  @Mixin private MomentOptions moment = new MomentOptions();

  @Option(names = "--index", paramLabel = "NAME", description = "read through this index")
  private @Nullable String index;

  @Option(
      names = "--equal",
      paramLabel = "VALUE",
      description = "the value of the index's first field; repeat it for the following fields")
  private List<String> equal = new ArrayList<>();

  @Option(
      names = "--from",
      paramLabel = "VALUE",
      description = "the lowest primary key, or the lowest value of the index's next field")
  private @Nullable String from;

  @Option(names = "--to", paramLabel = "VALUE", description = "the upper bound, exclusive")
  private @Nullable String to;

  @Option(names = "--reverse", description = "begin with the last row")
  private boolean reverse;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "print at most this many rows (default: ${DEFAULT-VALUE})")
  private int limit = 100;

  @Option(
      names = "--page",
      paramLabel = "TOKEN",
      description = "continue where the same command has stopped")
  private @Nullable String page;

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new InvalidInputException("--limit is " + limit + "; it must be positive");
    } else if (index == null && !equal.isEmpty()) {
      throw new InvalidInputException(
          "--equal needs --index; to look up a primary key, run 'kv tables get'");
    }
    try {
      return options.run(moment.timestamp(), (cluster, table) -> print(table));
    } catch (InvalidArgumentException e) {
      throw new InvalidInputException(Shown.sentence(String.valueOf(e.getMessage())));
    }
  }

  private KvListing<Rows.Row> listing(Rows table) {
    KvListing<Rows.Row> rows = index == null ? table.list() : table.listBy(index);
    Function<String, Object> bound = value -> index == null ? table.bound(value) : value;
    rows = equal.isEmpty() ? rows : rows.under(equal.toArray());
    rows = from == null ? rows : rows.from(bound.apply(from));
    rows = to == null ? rows : rows.to(bound.apply(to));
    return reverse ? rows.reverse() : rows;
  }

  private int print(Rows table) {
    Terminal terminal = options.terminal();
    KvListing<Rows.Row> rows = listing(table);
    if (!options.json) {
      terminal.print(columns(table.description().fields().stream().map(Description.Field::name)));
    }
    int code = 0;
    int left = limit;
    String token = page;
    do {
      KvPage<Rows.Row> found = rows.pageWithin(token, PageLimit.of(Math.min(left, PAGE_ROWS)));
      for (Rows.Row row : found.items()) {
        try {
          terminal.print(
              options.json
                  ? TableOptions.shown(row.fields())
                  : columns(row.fields().values().stream()));
        } catch (CodecException e) {
          terminal.say(
              "row "
                  + Shown.text(row.keyText())
                  + " is damaged; find the cause "
                  + CommandText.about("tables check", options.name));
          code = 1;
        }
      }
      left -= found.items().size();
      token = found.next();
    } while (token != null && left > 0 && terminal.isTaken());
    if (token != null && left == 0) {
      terminal.say("there are more rows; continue with --page=" + token);
    }
    return code;
  }

  private static String columns(Stream<?> values) {
    return values.map(TableOptions::shown).collect(Collectors.joining("\t"));
  }
}
