// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KvException;
import io.kvorum.api.TryLaterException;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers a request that the store cannot serve with 503 and Retry-After. The filter writes the
 * response itself, because an error page would ask for the session again.
 */
final class OutageFilter implements Filter {

  private static final Logger LOG = LoggerFactory.getLogger(OutageFilter.class);
  private static final String ATTRIBUTE = RequestOutage.class.getName();

  /** Headers that describe the failed response. Cookies and the like stay. */
  private static final Pattern OF_THE_ANSWER =
      Pattern.compile(
          "content-(?!security).*|location|etag|last-modified|expires|cache-control",
          Pattern.CASE_INSENSITIVE);

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    RequestOutage outage =
        request.getAttribute(ATTRIBUTE) instanceof RequestOutage known
            ? known
            : new RequestOutage();
    request.setAttribute(ATTRIBUTE, outage);
    Runnable leave = outage.enter();
    try {
      chain.doFilter(request, response);
    } catch (IOException | ServletException | RuntimeException e) {
      KvException cause = RequestOutage.in(e);
      if (cause == null
          || response.isCommitted()
          || !(response instanceof HttpServletResponse http)) {
        throw e;
      }
      LOG.warn(
          "Responding to an HTTP request with status 503, because a call to Kvorum failed: {}",
          cause.toString());
      answer(http, cause instanceof TryLaterException later ? later.retryAfter() : Duration.ZERO);
    } finally {
      leave.run();
    }
  }

  /**
   * Runs after the session filter, so that the save of the session does not wait for a second
   * timeout.
   */
  static void note(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    try {
      chain.doFilter(request, response);
    } catch (IOException | ServletException | RuntimeException e) {
      RequestOutage.note(e);
      throw e;
    }
  }

  private static void answer(HttpServletResponse response, Duration retryAfter) throws IOException {
    Map<String, List<String>> kept = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String name : response.getHeaderNames()) {
      if (!OF_THE_ANSWER.matcher(name).matches()) {
        kept.put(name, List.copyOf(response.getHeaders(name)));
      }
    }
    response.reset();
    kept.forEach((name, values) -> values.forEach(value -> response.addHeader(name, value)));
    response.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
    long seconds = Math.max(1, retryAfter.plusMillis(999).toSeconds());
    response.setHeader("Retry-After", Long.toString(seconds));
    response.setHeader("Cache-Control", "no-store");
    response.setContentType("text/plain;charset=UTF-8");
    response.getOutputStream().write("The service is unavailable. Try again.\n".getBytes(UTF_8));
  }
}
