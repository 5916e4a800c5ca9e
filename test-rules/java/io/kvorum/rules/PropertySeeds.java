// SPDX-License-Identifier: Apache-2.0
package io.kvorum.rules;

import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Gives each property a fixed seed, or the number in {@code kvorum.seed}. With "random" there,
 * jqwik draws the seed and prints it.
 */
public final class PropertySeeds implements AroundPropertyHook {

  private static final String FIXED = "1";

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    String setting = System.getProperty("kvorum.seed", "");
    PropertyAttributes attributes = context.attributes();
    attributes.setAfterFailure(AfterFailureMode.RANDOM_SEED); // earlier runs choose nothing
    if (attributes.seed().isEmpty() && !setting.equals("random")) {
      attributes.setSeed(setting.isEmpty() ? FIXED : setting);
    }
    return property.execute();
  }

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }
}
