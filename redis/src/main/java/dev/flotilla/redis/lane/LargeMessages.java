package dev.flotilla.redis.lane;

import static dev.flotilla.redis.command.CommandFlag.READONLY;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.KeyPermissions;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the texts of large Pub/Sub messages as jobs, so that they count in the memory pool. */
public final class LargeMessages {
  private static final int MAX_ATTEMPTS = 5;

  private static final ByteString NAME = ByteString.copyFromUtf8("MESSAGE");

  private static final CommandSpec READ =
      CommandTable.builder()
          .group(CommandGroup.STRING)
          .define("MESSAGE name", "Returns the text of a large message.")
          .traits(READONLY)
          .runs((context, arguments) ->
              Reply.bulk(StoredString.get(context.internalKeys(), arguments.get(1))));

  private LargeMessages() {}

  /** Passes the text to the callback on the engine loop, or null if it cannot be read. */
  public static void read(
      LaneScheduler lanes, ByteString key, Consumer<@Nullable ByteString> callback) {
    read(lanes, key, callback, MAX_ATTEMPTS);
  }

  private static void read(
      LaneScheduler lanes, ByteString key, Consumer<@Nullable ByteString> callback, int attempts) {
    Invocation command =
        new Invocation(
            READ, List.of(NAME, key), KeyPermissions.ALL, List.of(), /* local= */ false, null);
    Consumer<JobResult> onResult =
        result -> {
          if (EngineErrors.isTransient(result.reply()) && attempts > 1) {
            read(lanes, key, callback, attempts - 1);
          } else {
            callback.accept(result.reply() instanceof Reply.Bulk text ? text.value() : null);
          }
        };
    lanes.add(new Job(new JobSource(), List.of(command), 0, null, onResult), null);
  }
}
