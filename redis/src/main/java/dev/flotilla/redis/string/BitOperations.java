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
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The BITOP command. Shorter or absent strings are treated as padded with zeros. */
public final class BitOperations {
  private enum Operation {
    AND,
    OR,
    XOR,
    NOT,
    /** The bits that are set in exactly one source. */
    ONE,
    /** The bits of the first source that no other one has. */
    DIFF,
    /** The bits of the other sources that the first one lacks. */
    DIFF1,
    /** The bits of the first source that another one has. */
    ANDOR;

    boolean singlesOutFirst() {
      return this == DIFF || this == DIFF1 || this == ANDOR;
    }
  }

  private static final int WINDOW_BYTES = 4 << 20;

  private BitOperations() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.BITMAP);
    api.define(
            "BITOP (AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE) destination key [key ...]",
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
    if (operation.singlesOutFirst() && options.remaining() < 2) {
      throw new CommandError(
          "ERR BITOP " + operation + " must be called with at least two source keys.");
    }
    List<StoredString> sources = new ArrayList<>();
    if (operation.singlesOutFirst()) {
      sources.add(StoredString.open(context, options.next()));
    }
    int length = sources.isEmpty() ? 0 : sources.getFirst().size();
    // A key that is named many times is processed only as often as that changes the result.
    Map<ByteString, Integer> counts = new LinkedHashMap<>();
    options.rest().forEach(key -> counts.merge(key, 1, Integer::sum));
    for (Map.Entry<ByteString, Integer> key : counts.entrySet()) {
      StoredString source = StoredString.open(context, key.getKey());
      length = Math.max(length, source.size());
      int times =
          switch (operation) {
            case XOR -> key.getValue() % 2;
            case ONE -> Math.min(key.getValue(), 2);
            default -> 1;
          };
      sources.addAll(Collections.nCopies(times, source));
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
    if (operation.singlesOutFirst()) {
      byte[] first = combine(Operation.OR, sources.subList(0, 1), from, length);
      apply(
          operation,
          first,
          0,
          combine(Operation.OR, sources.subList(1, sources.size()), from, length));
      return first;
    }
    // For ONE, the second half collects the bits that any source has had so far.
    byte[] result = new byte[operation == Operation.ONE ? 2 * length : length];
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
    return operation == Operation.ONE ? Arrays.copyOf(result, length) : result;
  }

  private static void apply(Operation operation, byte[] result, int start, byte[] bytes) {
    int seen = result.length / 2 + start;
    for (int i = 0; i < bytes.length; i++) {
      result[start + i] =
          (byte)
              switch (operation) {
                case AND, ANDOR -> result[start + i] & bytes[i];
                case OR -> result[start + i] | bytes[i];
                case XOR, NOT -> result[start + i] ^ bytes[i];
                case ONE -> (result[start + i] & ~bytes[i]) | (bytes[i] & ~result[seen + i]);
                case DIFF -> result[start + i] & ~bytes[i];
                case DIFF1 -> ~result[start + i] & bytes[i];
              };
    }
    if (operation == Operation.ONE) {
      apply(Operation.OR, result, seen, bytes);
    }
  }
}
