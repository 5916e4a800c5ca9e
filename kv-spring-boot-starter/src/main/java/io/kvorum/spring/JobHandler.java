// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method of a singleton bean that runs the jobs of a {@link io.kvorum.records.WorkQueue}
 * bean. The method returns void, and takes either the {@link io.kvorum.records.Job} or its payload.
 * A return completes the job, and an exception fails the attempt.
 *
 * <p>The workers start when the application is ready, which is after its runners, and all table and
 * queue beans are open. At shutdown all workers stop claiming at once, before any other bean stops.
 * Running jobs then share the time in {@code kvorum.jobs.grace-period}. The workers follow Spring's
 * {@code Lifecycle}: they stop with the context, and start again after its other beans, also in
 * {@code restart()}. The node or client keeps running meanwhile.
 *
 * <p>A lazy bean is created at startup if its declared type shows the annotation. A {@code @Bean}
 * method that returns an interface may hide it. So if a queue bean has no handler, the starter
 * searches the packages of the {@code @SpringBootApplication} for a class that has a handler, fits
 * the lazy bean's type, and is no bean yet. If the starter finds no such class, the workers start
 * when the application first uses the bean, and an invalid handler shows only in the log and the
 * Actuator endpoint. For a {@code @Bean} method or a class outside those packages, declare the
 * class as the return type. For a generic class, the declaration gives the payload's type, as in
 * {@code @Bean Box<Mail>}.
 *
 * <p>The method is called through the bean's proxy, so its advice applies. An interface proxy must
 * declare the method, and a subclass proxy needs a method that is not final. In Kotlin, make the
 * method {@code open}, or use the {@code spring} compiler plugin.
 *
 * <p>Startup fails, with a message that names the method, if the proxy cannot override the method,
 * if the method fits no queue, if a queue has two handlers, or if the method is asynchronous.
 *
 * @since 0.6
 */
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface JobHandler {

  /**
   * The name of the queue, not of its bean. It may contain property placeholders. By default, the
   * only queue with the method's payload type.
   */
  String queue() default "";

  /**
   * How many jobs run at once in this process, from 1 to 1,024. The threads are virtual if {@code
   * spring.threads.virtual.enabled} is set.
   */
  int threads() default 4;
}
