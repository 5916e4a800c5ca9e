// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Starts a context that has only Kvorum's auto-configuration. */
final class PlainContext {

  private PlainContext() {}

  /** The names of the settings get the prefix. */
  static AnnotationConfigApplicationContext start(
      Path dataDir, String prefix, Map<String, String> settings) {
    Map<String, Object> properties = new HashMap<>();
    properties.put("kvorum.data-dir", dataDir.toString());
    settings.forEach((name, value) -> properties.put(prefix + name, value));
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", properties));
    context.register(KvorumAutoConfiguration.class);
    context.refresh();
    return context;
  }
}
