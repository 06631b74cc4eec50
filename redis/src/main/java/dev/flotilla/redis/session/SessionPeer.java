package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The connection behind a {@link RedisSession}. Only the connection's own loop calls it. */
public interface SessionPeer {
  /**
   * Admission control. It is asked before each command starts or joins a MULTI, and may be asked
   * again after TRYAGAIN.
   *
   * @return null to admit the command, or the error that answers it
   */
  @Nullable Reply admit(CommandSpec spec, PendingCommand command);

  /** Whether the connection runs this command itself, as it does AUTH. */
  boolean isLocal(CommandSpec spec);

  /**
   * Runs a local command. All earlier commands have been answered, and later ones wait for the
   * result. Local commands in a MULTI run after its commit.
   *
   * @return completes normally, on any thread
   */
  CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> command);

  /** Sends the reply of the oldest command, which has just left the queue. */
  void reply(PendingCommand answered);

  /** Sends something that answers no command. */
  void push(Reply message);

  /** The size of the replies that the client has not read yet. */
  long unreadBytes();

  /** Reports that a command lacked the right to this key or range. */
  void denied(ByteString key, boolean write);

  /** Reports that the oldest command is blocked. Returns false if too many clients are. */
  boolean beginWaiting();

  void endWaiting();

  /** Closes the connection. A change of subscriptions that is under way gets no reply. */
  void disconnect(Subscriber.Fault fault);

  RespVersion version();

  /** Whether the next command was sent before the client can have read the last reply. */
  boolean continuesPipeline();
}
