// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * Has {@link KvorumProperties} read by {@link PropertyValues}. All other beans are bound as usual.
 */
final class KvorumBinding implements ConfigurationPropertiesBindHandlerAdvisor {

  private final Predicate<String> isRead;
  private volatile @Nullable PropertyValues values;

  /** Properties whose names do not pass the test count as not set. */
  KvorumBinding(Predicate<String> isRead) {
    this.isRead = isRead;
  }

  /** The values that the bean was made from. */
  PropertyValues values() {
    return Objects.requireNonNull(values, "the properties are not bound yet");
  }

  @Override
  public BindHandler apply(BindHandler parent) {
    return new AbstractBindHandler(parent) {
      /* Without a target Spring binds nothing, and asks onCreate for the bean. */
      @Override
      public <T> @Nullable Bindable<T> onStart(
          ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        return target.getType().toClass() == KvorumProperties.class
            ? null
            : super.onStart(name, target, context);
      }

      @Override
      public Object onCreate(
          ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
        if (!(result instanceof KvorumProperties)) {
          return parent.onCreate(name, target, context, result);
        }
        values = new PropertyValues(context.getBinder(), context.getSources(), isRead);
        return KvorumProperties.read(values());
      }
    };
  }
}
