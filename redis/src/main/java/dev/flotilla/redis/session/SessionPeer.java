package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.lane.JobSource;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.KeyRights;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The connection behind a {@link RedisSession}. It is called only on the engine's loop. */
public interface SessionPeer extends Subscriber.Connection, JobSource.Auditor {
  /** What has become of a command. */
  enum Fate {
    RAN,
    /** It was not allowed to run. */
    REJECTED,
    /** It may be sent again, and so may the rest of its pipeline, none of which takes effect. */
    REFUSED
  }

  /**
   * Asked for each command, in order, after all earlier local commands have run. In a MULTI it is
   * asked when the command is queued. After TRYAGAIN it may be asked again.
   *
   * @return null to go on, or the error that answers the command
   */
  @Nullable Reply admit(CommandSpec spec, List<ByteString> command);

  /** The caller's present rights. */
  KeyRights rights();

  @Override
  default boolean mayRead(KeyInterval keys) {
    return rights().mayRead(keys);
  }

  /** Whether the connection runs this command itself, as it does AUTH. */
  boolean isLocal(CommandSpec spec);

  /**
   * Runs a local command. All earlier commands have been answered, and later ones wait for the
   * result. Those of a MULTI run in their order after its commit.
   *
   * @return completes normally, on any thread
   */
  CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> command);

  /** Precedes the reply to a command that a lane has run. The result says where its time went. */
  default void ranInLane(JobResult result) {}

  /** The answer to the oldest command that has none yet. Each command gets exactly one. */
  void reply(Reply reply, Fate fate);

  RespVersion version();

  /** Whether the next command was sent before the client can have read the last reply. */
  boolean continuesPipeline();
}
