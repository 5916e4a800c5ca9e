// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.shell;

import java.util.ArrayList;
import java.util.List;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import picocli.AutoComplete;
import picocli.CommandLine.Model.CommandSpec;

/** Completes the names of commands and options. */
record CommandCompleter(CommandSpec commands) implements Completer {

  @Override
  public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
    List<CharSequence> ends = new ArrayList<>();
    int _ =
        AutoComplete.complete(
            commands,
            line.words().toArray(String[]::new),
            line.wordIndex(),
            line.wordCursor(),
            line.cursor(),
            ends);
    String begun = line.word().substring(0, line.wordCursor());
    ends.forEach(end -> candidates.add(new Candidate(begun + end)));
  }
}
