// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.ImmutableCapabilities;
import org.openqa.selenium.Keys;
import org.openqa.selenium.NoSuchElementException;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.remote.RemoteWebDriver;
import org.opentest4j.TestAbortedException;

/** Headless Chromium. Its screenshots go to {@code target/console}. */
final class Browser implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private final Process chromedriver;
  private final RemoteWebDriver driver;

  Browser(Path folder, boolean isDark) throws IOException {
    int port = FreePorts.choose(1).get(0);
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
    // The dark page is tried in half a screen.
    driver.manage().window().setSize(new Dimension(isDark ? 700 : 1_100, 1_020));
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

  Browser lacks(String selector) {
    return eventually(() -> assertThat(driver.findElements(By.cssSelector(selector))).isEmpty());
  }

  String text(String selector) {
    return driver.findElement(By.cssSelector(selector)).getText();
  }

  /** Activates a link or button with the keyboard. */
  Browser press(String label) {
    return eventually(
        () ->
            driver
                .findElement(By.xpath("(//a|//button)[starts-with(., '" + label + "')]"))
                .sendKeys(Keys.ENTER));
  }

  Browser submit(String input, String value) {
    return eventually(
        () -> {
          driver.findElement(By.name(input)).clear();
          driver.findElement(By.name(input)).sendKeys(value, Keys.ENTER);
        });
  }

  /** Also checks that the page fits its window, and that no data has become markup. */
  Browser screenshot(String name) throws IOException {
    eventually(() -> assertThat(text("main")).doesNotContain("Loading"));
    Files.write(
        Files.createDirectories(Path.of("target", "console")).resolve(name + ".png"),
        driver.getScreenshotAs(OutputType.BYTES));
    assertThat(driver.executeScript("return document.documentElement.scrollWidth <= innerWidth"))
        .isEqualTo(true);
    assertThat(text("main")).doesNotContain("undefined", "NaN");
    return lacks("main b");
  }

  private Browser eventually(ThrowingRunnable step) {
    await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(300))
        .ignoreExceptionsMatching(
            e -> e instanceof NoSuchElementException || e instanceof StaleElementReferenceException)
        .untilAsserted(step);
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
