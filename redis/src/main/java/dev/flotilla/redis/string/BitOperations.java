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
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.NotReadYet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The BITOP command. Shorter or absent strings are treated as padded with zeros. */
public final class BitOperations {
  private enum Operation {
    AND,
    OR,
    XOR,
    NOT
  }

  private static final int WINDOW_BYTES = 4 << 20;

  private BitOperations() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.BITMAP);
    api.define(
            "BITOP (AND | OR | XOR | NOT) destination key [key ...]",
            "Combines the bits of strings, and stores the result.")
        .traits(WRITE, DENYOOM, READS_STRINGS, notifies(KeyEvent.SET))
        .runs(BitOperations::run);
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
    // Each distinct key is processed once. For XOR, an even number of occurrences cancels out.
    Map<ByteString, Boolean> hasOddCount = new LinkedHashMap<>();
    options.rest().forEach(key -> hasOddCount.merge(key, true, Boolean::logicalXor));
    List<StoredString> sources = new ArrayList<>();
    int length = 0;
    for (Map.Entry<ByteString, Boolean> key : hasOddCount.entrySet()) {
      StoredString source = StoredString.open(context, key.getKey());
      length = Math.max(length, source.size());
      if (key.getValue() || operation != Operation.XOR) {
        sources.add(source);
      }
    }
    if (length == 0) {
      context.delete(destination);
    } else {
      StoredString.put(context, destination, combine(context, operation, sources, length), 0);
    }
    return Reply.integer(length);
  }

  /** Combines the sources window by window, so that only the result has to fit the memory. */
  private static ByteString combine(
      CommandContext context, Operation operation, List<StoredString> sources, int length) {
    context.limits().expectValueBytes(length, /* isWrite= */ true);
    byte[] zeros = new byte[Math.min(length, WINDOW_BYTES)];
    List<ByteString> windows = new ArrayList<>();
    long heldBytes = 0;
    for (int from = 0; from < length; from += WINDOW_BYTES) {
      byte[] window = combine(operation, sources, from, Math.min(WINDOW_BYTES, length - from));
      if (length > WINDOW_BYTES && Arrays.equals(window, zeros)) {
        windows.add(StoredString.zeros(window.length));
      } else {
        heldBytes += window.length;
        context.limits().chargePageMemory(window.length);
        windows.add(UnsafeByteOperations.unsafeWrap(window));
      }
    }
    if (sources.stream().anyMatch(StoredString::hasMissingPages)) {
      throw NotReadYet.INSTANCE;
    }
    context.limits().chargePageMemory(-heldBytes); // the write counts them again
    return ByteString.copyFrom(windows);
  }

  private static byte[] combine(
      Operation operation, List<StoredString> sources, int from, int length) {
    byte[] result = new byte[length];
    if (operation == Operation.AND || operation == Operation.NOT) {
      Arrays.fill(result, (byte) -1);
    }
    // AND has cleared the result from here on, so short and absent sources need not do it again.
    int clearFrom = length;
    for (StoredString source : sources) {
      int[] end = {0};
      source.scan(
          from,
          (long) from + length,
          (offset, piece) -> {
            int start = offset - from;
            if (operation == Operation.AND) {
              Arrays.fill(result, end[0], start, (byte) 0);
            }
            end[0] = start + piece.size();
            apply(operation, result, start, piece.toByteArray());
            return true;
          });
      if (operation == Operation.AND) {
        Arrays.fill(result, Math.min(end[0], clearFrom), clearFrom, (byte) 0);
        clearFrom = Math.min(end[0], clearFrom);
      }
    }
    return result;
  }

  private static void apply(Operation operation, byte[] result, int start, byte[] bytes) {
    for (int i = 0; i < bytes.length; i++) {
      result[start + i] =
          (byte)
              switch (operation) {
                case AND -> result[start + i] & bytes[i];
                case OR -> result[start + i] | bytes[i];
                case XOR, NOT -> result[start + i] ^ bytes[i];
              };
    }
  }
}
