package dev.flotilla.redis.string;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.READS_STRINGS;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The BITOP command. Shorter or absent strings are treated as padded with zeros. {@code
 * READS_STRINGS} makes the balancer prefetch even large values for the command.
 */
public final class BitOperations {
  private enum Operation {
    AND,
    OR,
    XOR,
    NOT
  }

  private BitOperations() {}

  public static void register(CommandTable.Builder table) {
    table
        .group(CommandGroup.BITMAP)
        .add(
            "BITOP (AND | OR | XOR | NOT) destination key [key ...]",
            -4,
            new KeyPositions.Range(/* first= */ 2, /* last= */ -1, /* step= */ 1),
            "Combines the bits of strings, and stores the result.",
            BitOperations::run,
            WRITE,
            notifies(KeyEvent.SET),
            DENYOOM,
            READS_STRINGS);
  }

  private static Reply run(CommandContext context, List<ByteString> arguments) {
    Options options = new Options(arguments, 1);
    Operation operation = options.takeOneOf(List.of(Operation.values()));
    if (operation == null) {
      throw Errors.syntax();
    }
    ByteString destination = options.next();
    if (operation == Operation.NOT && options.remaining() > 1) {
      throw new CommandError("ERR BITOP NOT must be called with a single source key.");
    }
    // Each distinct key is processed once. For XOR, a key that occurs an even number of times
    // cancels out.
    Map<ByteString, Boolean> hasOddCount = new LinkedHashMap<>();
    options.rest().forEach(key -> hasOddCount.merge(key, true, Boolean::logicalXor));
    List<ByteString> sources = new ArrayList<>();
    int length = 0;
    for (Map.Entry<ByteString, Boolean> key : hasOddCount.entrySet()) {
      ByteString source = Strings.getOrEmpty(context, key.getKey());
      length = Math.max(length, source.size());
      if (key.getValue() || operation != Operation.XOR) {
        sources.add(source);
      }
    }
    if (length == 0) {
      context.delete(destination);
    } else {
      ByteString result = UnsafeByteOperations.unsafeWrap(combine(operation, sources, length));
      // The expiry time 0 means that the key does not expire.
      context.put(destination, KeyType.STRING, result, 0);
    }
    return Reply.integer(length);
  }

  private static byte[] combine(Operation operation, List<ByteString> sources, int length) {
    byte[] result = new byte[length];
    if (operation == Operation.AND || operation == Operation.NOT) {
      int shortest = sources.stream().mapToInt(ByteString::size).min().orElseThrow();
      Arrays.fill(result, 0, shortest, (byte) -1);
    }
    for (ByteString source : sources) {
      byte[] bytes = source.toByteArray();
      for (int i = 0; i < bytes.length; i++) {
        result[i] =
            (byte)
                switch (operation) {
                  case AND -> result[i] & bytes[i];
                  case OR -> result[i] | bytes[i];
                  case XOR, NOT -> result[i] ^ bytes[i];
                };
      }
    }
    return result;
  }
}
