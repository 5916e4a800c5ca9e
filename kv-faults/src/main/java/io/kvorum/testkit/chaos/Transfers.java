// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.testkit.history.BasicKv;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** Moves money between accounts. However often that fails, the sum of all accounts is the same. */
final class Transfers implements Client {

  private static final String PREFIX = "account/";
  private static final int ACCOUNTS = 8;
  private static final int BALANCE = 100;

  private final Replicas replicas;
  private final Random random;

  Transfers(Replicas replicas, Random random) {
    this.replicas = replicas;
    this.random = random;
  }

  /** The keys of all accounts, rising. */
  static List<String> accounts() {
    return IntStream.range(0, ACCOUNTS).mapToObj(Transfers::account).toList();
  }

  /** Opens the accounts; once, before the first transfer. */
  static void open(BasicKv kv) {
    byte[] balance = Integer.toString(BALANCE).getBytes(UTF_8);
    var _ =
        kv.write(
            accounts().stream()
                .map(account -> Mutation.put(account.getBytes(UTF_8), balance))
                .toList());
  }

  @Override
  public boolean call() {
    if (random.nextInt(4) == 0) {
      check(replicas.kv());
      return false;
    }
    int from = random.nextInt(ACCOUNTS);
    int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    String transfer = account(from) + " " + account(to) + " " + (1 + random.nextInt(BALANCE));
    return replicas.ask("PAY", transfer).equals("paid");
  }

  /** Checks the sum of all accounts. */
  static void check(BasicKv kv) {
    List<KeyValue> found =
        kv.scan(KeyRange.prefix(PREFIX.getBytes(UTF_8)), ACCOUNTS + 1, ReadOptions.linearizable());
    int sum = 0;
    for (KeyValue account : found) {
      sum += Integer.parseInt(new String(account.value(), UTF_8));
    }
    if (sum != ACCOUNTS * BALANCE) {
      throw new AssertionError(
          "the bank-transfer test found a wrong total: the accounts hold "
              + sum
              + " instead of "
              + ACCOUNTS * BALANCE
              + ": "
              + found);
    }
  }

  private static String account(int number) {
    return PREFIX + number;
  }
}
