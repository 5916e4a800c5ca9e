// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.openqa.selenium.By;
import org.openqa.selenium.ElementNotInteractableException;
import org.openqa.selenium.ImmutableCapabilities;
import org.openqa.selenium.Keys;
import org.openqa.selenium.NoSuchElementException;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.remote.RemoteWebDriver;
import org.opentest4j.TestAbortedException;

/** Headless Chromium. Its screenshots go to {@code target/console}. */
final class Browser implements AutoCloseable {
  static final int WIDE = 1_280;
  static final int NARROW = 375;

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** The pairs of texts whose visible parts overlap, within the header or within the view. */
  private static final String OVERLAPS =
      """
      return ["header", "main"].flatMap((part) => {
        const texts = document.createTreeWalker(document.querySelector(part), NodeFilter.SHOW_TEXT);
        const boxes = [];
        for (let text; (text = texts.nextNode()); ) {
          if (text.parentElement.closest("dialog")) continue;
          const range = new Range();
          range.selectNode(text);
          for (let { left, right, top, bottom } of range.getClientRects()) {
            for (let outer = text.parentElement; outer; outer = outer.parentElement) {
              if (getComputedStyle(outer).overflowX === "visible") continue;
              const clip = outer.getBoundingClientRect();
              [right, bottom] = [Math.min(right, clip.right), Math.min(bottom, clip.bottom)];
            }
            if (text.data.trim()) boxes.push({ left, right, top, bottom, text });
          }
        }
        const overlap = (a, b) => a.text !== b.text
            && Math.min(a.right, b.right) - Math.max(a.left, b.left) > 2
            && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 2;
        return boxes.flatMap((a, i) => boxes.slice(0, i).filter((b) => overlap(a, b))
            .map((b) => a.text.data + " | " + b.text.data));
      });
      """;

  private final Process chromedriver;
  private final RemoteWebDriver driver;
  private final int port;

  Browser(Path folder, boolean isDark) throws IOException {
    port = FreePorts.choose(1).get(0);
    Path log = folder.resolve("chromedriver.log");
    try {
      chromedriver =
          new ProcessBuilder("chromedriver", "--port=" + port)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
    } catch (IOException e) {
      throw new TestAbortedException("chromedriver is not installed", e);
    }
    List<String> options =
        new ArrayList<>(
            List.of(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--disable-background-networking",
                "--disable-component-update",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--blink-settings=preferredColorScheme=" + (isDark ? 0 : 1)));
    if (System.getProperty("user.name").equals("root")) {
      options.add("--no-sandbox");
    }
    try {
      await().atMost(PATIENCE).until(() -> Files.readString(log).contains("started successfully"));
      driver =
          new RemoteWebDriver(
              URI.create("http://127.0.0.1:" + port).toURL(),
              new ImmutableCapabilities("goog:chromeOptions", Map.of("args", options)),
              false);
    } catch (RuntimeException e) {
      chromedriver.destroy();
      throw e;
    }
    resize(WIDE);
  }

  /* Chromium's window cannot be as narrow as a phone, so the screen is emulated. */
  Browser resize(int width) {
    String command =
        "{'cmd': 'Emulation.setDeviceMetricsOverride', 'params': {'width': @, 'height': 1000,"
            + " 'deviceScaleFactor': 1, 'mobile': false}}";
    URI session = URI.create("http://127.0.0.1:" + port + "/session/" + driver.getSessionId());
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(session + "/goog/cdp/execute"))
            .version(HttpClient.Version.HTTP_1_1)
            .POST(BodyPublishers.ofString(command.replace('\'', '"').replace("@", "" + width)))
            .build();
    eventually(() -> HttpClient.newHttpClient().send(request, BodyHandlers.discarding()));
    return eventually(() -> assertThat(run("return innerWidth")).isEqualTo((long) width));
  }

  @Nullable Object run(String script, Object... arguments) {
    return driver.executeScript(script, arguments);
  }

  Browser back() {
    driver.navigate().back();
    return this;
  }

  /** Selects the text of an element, as for copying. */
  Browser select(String selector) {
    run("getSelection().selectAllChildren(document.querySelector(arguments[0]))", selector);
    return this;
  }

  /** Clicks an element, and returns the text that this selects. */
  String copy(String xpath) {
    use(By.xpath(xpath), WebElement::click);
    return String.valueOf(run("return String(getSelection())"));
  }

  /** Checks that no part of an element is cut off or needs scrolling to the side. */
  Browser showsWhole(String selector) {
    String script =
        """
        const part = document.querySelector(arguments[0]);
        return part.scrollWidth <= part.clientWidth
            && part.getBoundingClientRect().right <= innerWidth;
        """;
    assertThat(run(script, selector)).as(selector).isEqualTo(true);
    return this;
  }

  Browser open(String address) {
    driver.get(address);
    return this;
  }

  /** Loads the current address anew, as a shared link would be. */
  Browser reload() {
    driver.navigate().refresh();
    return this;
  }

  /** Waits until an element shows all these texts. */
  Browser sees(String selector, String... texts) {
    return eventually(() -> assertThat(text(selector)).contains(texts));
  }

  /** Waits until there is such an element. */
  Browser has(String selector) {
    return eventually(() -> driver.findElement(By.cssSelector(selector)));
  }

  Browser lacks(String selector) {
    return eventually(() -> assertThat(driver.findElements(By.cssSelector(selector))).isEmpty());
  }

  String text(String selector) {
    return driver.findElement(By.cssSelector(selector)).getText();
  }

  /** Activates a link or button with the keyboard. */
  Browser press(String label) {
    return use(
        By.xpath("(//a|//button)[starts-with(., '" + label + "')]"),
        element -> element.sendKeys(Keys.ENTER));
  }

  Browser escape() {
    new Actions(driver).sendKeys(Keys.ESCAPE).perform();
    return this;
  }

  /** The text of each of these elements. */
  List<String> texts(String selector) {
    String script = "return [...document.querySelectorAll(arguments[0])].map((e) => e.textContent)";
    return ((List<?>) requireNonNull(run(script, selector))).stream().map(String::valueOf).toList();
  }

  /** Fills in the first field of this name. */
  Browser submit(String input, String value) {
    return use(
        By.name(input),
        element -> {
          element.clear();
          element.sendKeys(value, Keys.ENTER);
        });
  }

  /* If a panel is redrawn during a command, the driver may call its element not interactable. */
  private Browser use(By locator, Consumer<WebElement> action) {
    return eventually(() -> {
      WebElement element = driver.findElement(locator);
      try {
        action.accept(element);
      } catch (ElementNotInteractableException e) {
        var _ = element.isEnabled(); // throws if it is stale, which repeats the step
        throw e;
      }
    });
  }

  /**
   * In both widths. Also checks that the page fits, that no texts overlap, and that no data has
   * become markup.
   */
  Browser screenshot(String name) throws IOException {
    eventually(() -> assertThat(text("main")).doesNotContain("Loading"));
    Path folder = Files.createDirectories(Path.of("target", "console"));
    for (int width : List.of(NARROW, WIDE)) {
      resize(width);
      Files.write(
          folder.resolve(name + "-" + width + ".png"), driver.getScreenshotAs(OutputType.BYTES));
      showsWhole("html");
      assertThat((List<?>) run(OVERLAPS)).as("overlaps in %s at %d", name, width).isEmpty();
    }
    assertThat(text("body")).doesNotContain("undefined", "NaN");
    return lacks("body b");
  }

  private Browser eventually(ThrowingRunnable step) {
    try {
      await()
          .atMost(PATIENCE)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(300))
          .ignoreExceptionsMatching(e ->
              e instanceof NoSuchElementException || e instanceof StaleElementReferenceException)
          .untilAsserted(step);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(driver.getCurrentUrl() + " shows:\n" + text("body"), e);
    }
    return this;
  }

  @Override
  public void close() {
    try {
      driver.quit();
    } finally {
      chromedriver.destroy();
    }
  }
}
