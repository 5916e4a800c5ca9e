// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CopyObjectRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Sees the requests of one folder on their way to the server, and lets them fail or wait. */
final class Requests implements ExecutionInterceptor {

  /** The keys whose content was sent. */
  final List<String> sent = new CopyOnWriteArrayList<>();

  /** The keys whose parts were joined. */
  final List<String> joined = new CopyOnWriteArrayList<>();

  /** The keys that were deleted one by one. */
  final List<String> deleted = new CopyOnWriteArrayList<>();

  volatile boolean isCut;

  /** The keys that cannot be written. */
  volatile Predicate<String> isRefused = key -> false;

  /** The keys whose content the server seems to have archived. */
  volatile Predicate<String> isArchived = key -> false;

  /** Whether the server's clock seems an hour ahead, so that every lease has ended. */
  volatile boolean isLater;

  volatile boolean dropsConditions;

  private final AtomicReference<Delay> next = new AtomicReference<>();

  /** A write that has passed all checks of its writer, and has not reached the server. */
  record Delay(
      Predicate<String> key, CompletableFuture<String> begun, CompletableFuture<Void> end) {

    /** Returns the key of the write. */
    String awaitBegin() {
      return begun.orTimeout(2, TimeUnit.MINUTES).join();
    }

    void endIn(Duration time) {
      var _ = end.completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  S3Folder open(S3Folder.Builder folder) {
    folder.interceptors = List.of(this);
    return folder.open();
  }

  Delay delayNextWrite(Predicate<String> key) {
    Delay delay = new Delay(key, new CompletableFuture<>(), new CompletableFuture<>());
    next.set(delay);
    return delay;
  }

  @Override
  public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
    if (isCut) {
      throw SdkClientException.create("the network is cut");
    }
    if ((context.request() instanceof GetObjectRequest get && isArchived.test(get.key()))
        || (context.request() instanceof CopyObjectRequest copy
            && isArchived.test(copy.getValueForField("CopySource", String.class).orElseThrow()))) {
      throw S3Exception.builder().statusCode(403).build();
    }
    if (context.request() instanceof CompleteMultipartUploadRequest join) {
      joined.add(join.key());
    } else if (context.request() instanceof DeleteObjectRequest delete) {
      deleted.add(delete.key());
    } else if (context.request() instanceof PutObjectRequest put) {
      if (isRefused.test(put.key())) {
        throw S3Exception.builder().statusCode(400).build();
      }
      sent.add(put.key());
      Delay delay = next.get();
      if (delay != null && delay.key().test(put.key()) && next.compareAndSet(delay, null)) {
        delay.begun().complete(put.key());
        delay.end().join();
      }
    }
  }

  @Override
  public SdkHttpRequest modifyHttpRequest(
      Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
    return dropsConditions
        ? context
            .httpRequest()
            .copy(to -> to.removeHeader("If-Match").removeHeader("If-None-Match"))
        : context.httpRequest();
  }

  @Override
  public SdkHttpResponse modifyHttpResponse(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    String later =
        DateTimeFormatter.RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC).plusHours(1));
    return isLater
        ? context.httpResponse().copy(to -> to.putHeader("Date", later))
        : context.httpResponse();
  }
}
