// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.chaos;

import io.kvorum.testkit.chaos.Fault;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** How faults are named on the command line: {@code lose-directory}, in any letter case. */
final class FaultNames implements ITypeConverter<Fault>, Iterable<String> {

  @Override
  public Iterator<String> iterator() {
    return Arrays.stream(Fault.values()).map(FaultNames::of).iterator();
  }

  @Override
  public Fault convert(String text) {
    String name = text.strip().replace('_', '-').toLowerCase(Locale.ROOT);
    for (Fault fault : Fault.values()) {
      if (of(fault).equals(name)) {
        return fault;
      }
    }
    throw new TypeConversionException(
        "\"" + text + "\" is not a known fault; use one of " + String.join(", ", this));
  }

  private static String of(Fault fault) {
    return fault.name().replace('_', '-').toLowerCase(Locale.ROOT);
  }
}
