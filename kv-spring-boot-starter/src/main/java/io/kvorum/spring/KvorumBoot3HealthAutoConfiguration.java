// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.observe.HealthAnswer;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/**
 * {@link KvorumHealthAutoConfiguration} for Spring Boot 3. Its Actuator has the same interfaces in
 * another package, and in a jar of the same name, so one module cannot compile against both. The
 * beans are therefore proxies.
 */
@AutoConfiguration(
    after = KvorumAutoConfiguration.class,
    afterName =
        "org.springframework.boot.actuate.autoconfigure.availability"
            + ".AvailabilityProbesAutoConfiguration")
@ConditionalOnClass(name = KvorumBoot3HealthAutoConfiguration.PACKAGE + "HealthIndicator")
@Conditional(OnNodeOrClient.class)
@ConditionalOnExpression(
    "${management.health.kvorum.enabled:${management.health.defaults.enabled:true}}")
@Import(KvorumBoot3HealthAutoConfiguration.Beans.class)
final class KvorumBoot3HealthAutoConfiguration {

  static final String PACKAGE = "org.springframework.boot.actuate.health.";

  private static final String INDICATOR = "HealthIndicator";
  private static final String POST_PROCESSOR = "HealthEndpointGroupsPostProcessor";

  /** Each bean is made by the method of its name. */
  static final class Beans implements ImportBeanDefinitionRegistrar {

    @Override
    public void registerBeanDefinitions(AnnotationMetadata of, BeanDefinitionRegistry registry) {
      register(registry, ProbeMembers.LIVE, INDICATOR);
      register(registry, ProbeMembers.READY, INDICATOR);
      register(registry, BeanNames.PREFIX + "kvorumProbes", POST_PROCESSOR);
    }

    private static void register(BeanDefinitionRegistry registry, String name, String type) {
      if (registry.isBeanNameInUse(name)) {
        return;
      }
      RootBeanDefinition bean = new RootBeanDefinition(Beans.class);
      bean.setFactoryMethodName(name.replace(BeanNames.PREFIX, ""));
      bean.setAutowireMode(AbstractBeanDefinition.AUTOWIRE_CONSTRUCTOR);
      bean.setTargetType(type(type));
      registry.registerBeanDefinition(name, bean);
    }

    static Object kvorumLive(ObjectProvider<KvNode> nodes) {
      return indicator(() -> ask(nodes, KvNode::live, () -> ProbeMembers.CLIENT_LIVES), "DOWN");
    }

    static Object kvorumReady(
        ObjectProvider<KvNode> nodes,
        ObjectProvider<KvorumClient> clients,
        ObjectProvider<RecordsStatus> records) {
      return indicator(
          () ->
              RecordsStatus.of(records)
                  .ready(ask(nodes, KvNode::ready, () -> clients.getObject().ready())),
          "OUT_OF_SERVICE");
    }

    /* The node is looked up only at a health check, because a training run starts no node. */
    private static HealthAnswer ask(
        ObjectProvider<KvNode> nodes,
        Function<KvNode, HealthAnswer> question,
        Supplier<HealthAnswer> client) {
      KvNode node = nodes.getIfAvailable();
      return node == null ? client.get() : question.apply(node);
    }

    static Object kvorumProbes(Environment environment) {
      ProbeMembers members = new ProbeMembers(environment);
      return proxy((method, arguments) -> groups(arguments[0], members), type(POST_PROCESSOR));
    }
  }

  private static Object indicator(Supplier<HealthAnswer> question, String otherwise) {
    return proxy(
        (method, arguments) -> {
          HealthAnswer answer = question.get();
          Object builder =
              type("Health")
                  .getMethod("status", String.class)
                  .invoke(null, answer.isYes() ? "UP" : otherwise);
          Class<?> type = builder.getClass();
          type.getMethod("withDetail", String.class, Object.class)
              .invoke(builder, "reason", answer.reason());
          return type.getMethod("build").invoke(builder);
        },
        type(INDICATOR));
  }

  /* The proxy has all interfaces of the original: Spring Security asks it for the health paths. */
  private static Object groups(Object original, ProbeMembers members) {
    return proxy(
        (method, arguments) -> {
          Object result = method.invoke(original, arguments);
          String member =
              method.getName().equals("get") ? members.addedTo((String) arguments[0]) : null;
          return result == null || member == null ? result : groupWith(result, member);
        },
        ClassUtils.getAllInterfaces(original));
  }

  private static Object groupWith(Object original, String member) {
    return proxy(
        (method, arguments) ->
            method.getName().equals("isMember") && member.equals(arguments[0])
                ? true
                : method.invoke(original, arguments),
        type("HealthEndpointGroup"));
  }

  private interface AbstractMethods {
    @Nullable Object call(Method method, Object[] arguments) throws ReflectiveOperationException;
  }

  @SuppressWarnings("ReferenceEquality")
  private static Object proxy(AbstractMethods methods, Class<?>... interfaces) {
    InvocationHandler handler =
        (self, method, arguments) -> {
          if (method.isDefault()) {
            return InvocationHandler.invokeDefault(self, method, arguments);
          }
          try {
            return switch (method.getName()) {
              case "equals" -> self == arguments[0];
              case "hashCode" -> System.identityHashCode(self);
              case "toString" -> "Kvorum's " + interfaces[0].getSimpleName();
              default -> methods.call(method, arguments);
            };
          } catch (InvocationTargetException e) {
            throw e.getTargetException();
          }
        };
    return Proxy.newProxyInstance(Beans.class.getClassLoader(), interfaces, handler);
  }

  private static Class<?> type(String name) {
    return ClassUtils.resolveClassName(PACKAGE + name, Beans.class.getClassLoader());
  }
}
