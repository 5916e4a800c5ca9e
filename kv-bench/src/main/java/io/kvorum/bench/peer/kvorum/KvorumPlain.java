// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import java.nio.file.Path;
import java.util.Locale;

/** Starts a replica with the default settings, in the mode that the subclass is named after. */
public abstract class KvorumPlain implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) {
    String mode = getClass().getSimpleName().toUpperCase(Locale.ROOT);
    return new KvorumReplica(folder, place, SyncMode.valueOf(mode));
  }

  public static final class Sync extends KvorumPlain {}

  public static final class Nosync extends KvorumPlain {}

  public static final class Nowal extends KvorumPlain {}
}
