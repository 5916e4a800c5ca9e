// SPDX-License-Identifier: Apache-2.0
package sample;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.ReplicatedKv;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Keeps notes. Every replica takes and gives them, whichever one leads. Without a majority, the
 * starter answers with 503.
 */
@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
@RestController
public class Notes {

  private final ReplicatedKv kv;

  Notes(ReplicatedKv kv) {
    this.kv = kv;
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Notes.class, arguments);
  }

  @PutMapping("/notes/{name}")
  void write(@PathVariable String name, @RequestBody String text) {
    kv.put(key(name), text.getBytes(UTF_8));
  }

  @GetMapping("/notes/{name}")
  ResponseEntity<String> read(@PathVariable String name) {
    byte[] text = kv.get(key(name));
    return text == null
        ? ResponseEntity.notFound().build()
        : ResponseEntity.ok(new String(text, UTF_8));
  }

  private static byte[] key(String name) {
    return ("note/" + name).getBytes(UTF_8);
  }
}
