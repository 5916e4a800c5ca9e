// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Replicas of earlier releases decode with protobuf alone, and must find the same command. */
final class PlainPutsTest {

  private static final byte[] KEY = {1, 2};

  /** Each way to give a number: in full, as the next one, as a step, and of another session. */
  private static final ByteString PUTS =
      command(
          part(7, 300, 0, Mutation.put(KEY, new byte[3])),
          part(7, 301, 0, Mutation.put(KEY, new byte[0])),
          part(7, 299, 200, Mutation.put(KEY, KEY)),
          part(8, 1, 1, Mutation.put(KEY, KEY)));

  @Test
  void numberedPutsAreDecodedHere() {
    ByteString inPieces = command(part(7, 1, 1, Mutation.put(KEY, new byte[100_000])));
    ByteString slice = ByteString.copyFrom(KEY).concat(PUTS).substring(KEY.length);
    for (ByteString bytes : List.of(PUTS, inPieces, slice)) {
      assertThat(PlainPuts.decode(bytes)).isEqualTo(Commands.decodeAny(bytes));
    }
  }

  @Test
  void oneRequestOfAnotherKindLeavesTheCommandToProtobuf() {
    Mutation put = Mutation.put(KEY, KEY);
    for (CommandPart other :
        List.of(
            part(7, 2, 0, Mutation.delete(KEY)),
            part(7, 2, 0, Mutation.put(KEY, KEY, 9)),
            part(7, 2, 0, put, put),
            CommandPart.of(Commands.write(List.of(put))))) {
      assertThat(PlainPuts.decode(command(part(7, 1, 0, put), other))).isNull();
    }
  }

  @Test
  void everyCutAndEveryChangedByteIsDecodedAlikeOrLeftToProtobuf() {
    int decoded = 0;
    for (int at = 0; at < PUTS.size(); at++) {
      decoded += compare(PUTS.substring(0, at)) + compare(PUTS.substring(at));
      byte[] changed = PUTS.toByteArray();
      for (int value = 0; value < 256; value++) {
        changed[at] = (byte) value;
        decoded += compare(ByteString.copyFrom(changed));
      }
    }
    assertThat(decoded).isGreaterThan(PUTS.size());
  }

  @Test
  void soAreSeveralChangedBytes() {
    SplittableRandom random = new SplittableRandom(1);
    int decoded = 0;
    for (int i = 0; i < 50_000; i++) {
      byte[] changed = PUTS.toByteArray();
      for (int left = random.nextInt(2, 5); left > 0; left--) {
        int at = random.nextInt(changed.length);
        changed[at] = (byte) (changed[at] + random.nextInt(-2, 3));
      }
      decoded += compare(ByteString.copyFrom(changed));
    }
    assertThat(decoded).isPositive();
  }

  /** 1 if the bytes were decoded. */
  private static int compare(ByteString bytes) {
    Command command = PlainPuts.decode(bytes);
    if (command == null) {
      return 0;
    }
    assertThat(command).isEqualTo(Commands.decodeAny(bytes));
    return 1;
  }

  private static ByteString command(CommandPart... parts) {
    return Commands.stamp(CommandPart.join(List.of(parts)), 77, Commands.VERSION);
  }

  private static CommandPart part(long session, long sequence, long below, Mutation... mutations) {
    ByteString write = Commands.request(new Request.Write(List.of(mutations)));
    return CommandPart.once(write, session, sequence, below);
  }
}
