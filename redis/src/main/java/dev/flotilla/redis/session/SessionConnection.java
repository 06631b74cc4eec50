package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The client connection as its {@link RedisSession} sees it, called on its event loop. */
public interface SessionConnection {
  /**
   * Applies admission control, and returns null to admit the command, or the error to reply with.
   * Called before each command starts or is queued in a MULTI, and again for each retry. The
   * session retries a blocking command, MULTI or subscription change that gets TRYAGAIN.
   */
  @Nullable Reply admit(CommandSpec spec, PendingCommand command);

  /** Returns whether the command is local: executed by the connection itself, like AUTH. */
  boolean isLocal(CommandSpec spec);

  /**
   * Runs a local command. All earlier commands have completed, and later ones wait for the result.
   * Local commands in a MULTI run after its commit. The future always completes normally, on any
   * thread.
   */
  CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> command);

  /** Sends the reply of the oldest command, which has just left the session's queue. */
  void reply(PendingCommand command);

  /** Sends an out-of-band push message. */
  void push(Reply message);

  default void push(Broadcast broadcast) {
    broadcast.messages.forEach(this::push);
  }

  /** Returns the user or anonymous address that the connection's memory is charged to. */
  default String callerName() {
    return "";
  }

  /** Returns false only if no other balancer is alive. */
  default boolean mayHaveOtherBalancers() {
    return true;
  }

  /** Returns the size of the replies that the client has not read yet. */
  long unreadBytes();

  /** Reports that a command was denied for lack of permission on this key or key prefix. */
  void onDenied(ByteString key, boolean write);

  /** Reports that the oldest command is blocked. */
  void beginWaiting();

  void endWaiting();

  /** Closes the connection. An unfinished SUBSCRIBE or UNSUBSCRIBE gets no reply. */
  void disconnect(Subscriber.DisconnectReason reason);

  RespVersion version();

  /** Returns whether the next command was sent before the client could have read the last reply. */
  boolean continuesPipeline();
}
