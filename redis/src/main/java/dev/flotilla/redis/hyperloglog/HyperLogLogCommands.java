package dev.flotilla.redis.hyperloglog;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.READS_STRINGS;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Registers and implements the Redis HyperLogLog commands. Unlike in Redis, PFCOUNT does not cache
 * the cardinality in the value, so it remains a pure read.
 */
public final class HyperLogLogCommands {
  /** The CPU cost of processing all registers, however short the string, in equivalent bytes. */
  private static final int REGISTERS_COST = 4096;

  private HyperLogLogCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.HYPERLOGLOG);
    api.define(
            "PFADD key [element ...]",
            "Adds elements, and returns whether the estimate may have changed.")
        .traits(WRITE, DENYOOM, FAST, READS_STRINGS, notifies(KeyEvent.PFADD))
        .runs(HyperLogLogCommands::add);
    api.define(
            "PFCOUNT key [key ...]",
            "Estimates how many different elements were added to any of the keys.")
        .traits(READONLY, READS_STRINGS)
        .runs(HyperLogLogCommands::count);
    api.define("PFMERGE destination [source ...]", "Adds the elements of other HyperLogLogs.")
        .traits(WRITE, DENYOOM, READS_STRINGS, notifiesEvenIfUnchanged(KeyEvent.PFADD))
        .runs(HyperLogLogCommands::merge);
    api.define(
            "PFDEBUG (GETREG | DECODE | ENCODING | TODENSE) key",
            "Shows the registers or their encoding, or makes them dense.")
        .traits(WRITE, DENYOOM, ADMIN, READS_STRINGS)
        .runs(HyperLogLogCommands::debug);
  }

  private static @Nullable HyperLogLogString find(CommandContext context, ByteString key) {
    context.chargeWork(REGISTERS_COST);
    StoredString string = StoredString.open(context, key);
    // No valid HyperLogLog is that long, so a large string need not be read to its end.
    return string.exists() ? new HyperLogLogString(string.read(0, 1 << 20)) : null;
  }

  private static HyperLogLogString findOrEmpty(CommandContext context, ByteString key) {
    return Objects.requireNonNullElse(find(context, key), HyperLogLogString.EMPTY);
  }

  private static Reply add(CommandContext context, List<ByteString> arguments) {
    HyperLogLogString found = find(context, arguments.get(1));
    HyperLogLogString old = Objects.requireNonNullElse(found, HyperLogLogString.EMPTY);
    HyperLogLog sketch = old.decode();
    boolean changed = found == null;
    for (ByteString element : new Options(arguments, 2).rest()) {
      context.chargeWork(element.size());
      changed |= sketch.add(element);
    }
    if (changed) {
      StoredString.openRanges(context, arguments.get(1))
          .replace(old.withRegisters(sketch, old.isSparse()));
    }
    return Reply.flag(changed);
  }

  private static Reply count(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() == 2) {
      return Reply.integer(findOrEmpty(context, arguments.get(1)).count());
    }
    HyperLogLog union = new HyperLogLog();
    var _ = addKeys(context, arguments, union);
    return Reply.integer(union.estimate());
  }

  private static Reply merge(CommandContext context, List<ByteString> arguments) {
    HyperLogLog union = new HyperLogLog();
    boolean allSparse = addKeys(context, arguments, union);
    ByteString key = arguments.get(1);
    StoredString.openRanges(context, key)
        .replace(findOrEmpty(context, key).withRegisters(union, allSparse));
    return Reply.OK;
  }

  /** Merges the command's keys into {@code union}, and returns whether all are sparse. */
  private static boolean addKeys(
      CommandContext context, List<ByteString> arguments, HyperLogLog union) {
    boolean allSparse = true;
    for (ByteString key : new LinkedHashSet<>(new Options(arguments, 1).rest())) {
      HyperLogLogString source = find(context, key);
      if (source != null) {
        union.addAll(source.decode());
        allSparse &= source.isSparse();
      }
    }
    return allSparse;
  }

  private static Reply debug(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(2);
    HyperLogLogString found = find(context, key);
    if (found == null) {
      throw new CommandError("ERR The specified key does not exist");
    }
    return switch (Arguments.keyword(arguments.get(1))) {
      case "ENCODING" -> Reply.status(found.isSparse() ? "sparse" : "dense");
      case "DECODE" -> describeRuns(found);
      case "TODENSE" -> Reply.flag(makeDense(context, key, found));
      case "GETREG" -> {
        var _ = makeDense(context, key, found);
        byte[] registers = found.decode().registers;
        context.chargeWork((long) registers.length * Long.BYTES);
        yield Reply.array(
            IntStream.range(0, registers.length)
                .mapToObj(i -> Reply.integer(registers[i]))
                .toList());
      }
      default -> throw Errors.quoting("ERR Unknown PFDEBUG subcommand '", arguments.get(1), "'");
    };
  }

  private static boolean makeDense(CommandContext context, ByteString key, HyperLogLogString old) {
    if (old.isSparse()) {
      StoredString.openRanges(context, key)
          .replace(old.withRegisters(old.decode(), /* mayBeSparse= */ false));
    }
    return old.isSparse();
  }

  private static Reply describeRuns(HyperLogLogString string) {
    if (!string.isSparse()) {
      throw new CommandError("ERR HLL encoding is not sparse");
    }
    StringJoiner text = new StringJoiner(" ");
    string.visitRuns((_, length, value) ->
        text.add(
            (value > 0
                    ? "v:" + value + ","
                    : length > HyperLogLogString.MAX_SHORT_RUN ? "Z:" : "z:")
                + length));
    return Reply.bulk(text.toString());
  }
}
