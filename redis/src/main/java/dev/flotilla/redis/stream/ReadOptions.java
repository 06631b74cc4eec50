package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.MissingCommands;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.Pops;
import dev.flotilla.redis.view.CommandError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed arguments of XREAD or XREADGROUP. The {@code count} is 0 without COUNT, and the {@code
 * member} is null for XREAD.
 */
record ReadOptions(
    long count,
    long timeoutMillis,
    @Nullable Member member,
    boolean noAck,
    List<ByteString> keys,
    List<ByteString> ids) {
  private static final long DOES_NOT_BLOCK = -1;

  /** The consumer group and consumer on whose behalf XREADGROUP reads. */
  record Member(ByteString group, ByteString consumer) {}

  static ReadOptions parse(List<ByteString> arguments, boolean isGroupRead) {
    long count = 0;
    long timeout = DOES_NOT_BLOCK;
    Member member = null;
    boolean noAck = false;
    Options options = new Options(arguments, 1);
    while (!options.take("STREAMS", 1)) {
      if (options.take("BLOCK", 1)) {
        timeout = Pops.parseTimeoutMillis(options.next());
      } else if (options.take("NOACK")) {
        requireGroup(isGroupRead, "NOACK");
        noAck = true;
      } else if (options.take("GROUP", 2)) {
        requireGroup(isGroupRead, "GROUP");
        member = new Member(options.next(), options.next());
      } else if (options.take("COUNT")) {
        count = Math.max(0, options.integer());
      } else {
        MissingCommands.checkOption(isGroupRead ? "XREADGROUP" : "XREAD", options.next());
        throw Errors.syntax();
      }
    }
    if (options.remaining() % 2 != 0) {
      throw new CommandError(
          "ERR Unbalanced '%s' list of streams: for each stream key an ID or '%s' must be specified."
              .formatted(isGroupRead ? "xreadgroup" : "xread", isGroupRead ? ">" : "$"));
    }
    return new ReadOptions(
        count, timeout, member, noAck, options.next(options.remaining() / 2), options.rest());
  }

  private static void requireGroup(boolean isGroupRead, String option) {
    if (!isGroupRead) {
      throw new CommandError(
          "ERR The "
              + option
              + " option is only supported by XREADGROUP. You called XREAD instead.");
    }
  }

  boolean blocks() {
    return timeoutMillis != DOES_NOT_BLOCK;
  }
}
