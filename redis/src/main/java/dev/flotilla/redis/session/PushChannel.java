package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.view.KeyPermissions;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** The engine loop's proxy for a connection, which forwards calls to that connection's loop. */
final class PushChannel implements Subscriber.Connection {
  private final LoopLink link;

  private final SessionConnection connection;

  private final CommandQueue queue;

  private final Supplier<KeyPermissions> permissions;
  private final AtomicLong bytesInMailbox = new AtomicLong();

  /** Whether arriving messages are dropped. Confined to the connection's event loop. */
  private boolean closed;

  /** Whether the undelivered messages have exceeded their limit. Confined to the engine loop. */
  private boolean overflowed;

  PushChannel(
      LoopLink link,
      SessionConnection connection,
      CommandQueue queue,
      Supplier<KeyPermissions> permissions) {
    this.link = link;
    this.connection = connection;
    this.queue = queue;
    this.permissions = permissions;
  }

  void close() {
    closed = true;
  }

  void send(Runnable task) {
    link.fromEngine()
        .execute(() -> {
          if (!closed) {
            task.run();
          }
        });
  }

  @Override
  public void push(Reply message) {
    push(RespEncoder.heapBytes(RespVersion.RESP2, message), () -> connection.push(message));
  }

  @Override
  public void push(Broadcast messages) {
    push(messages.heapBytes, () -> connection.push(messages));
  }

  @Override
  public String callerName() {
    return connection.callerName();
  }

  /** Runs a write on the connection's loop. Disconnects a client with too much unread output. */
  void push(long bytes, Runnable write) {
    if (overflowed) {
      return;
    }
    overflowed = bytesInMailbox.addAndGet(bytes) > Subscriber.MAX_UNREAD_BYTES;
    boolean isLast = overflowed;
    send(() -> {
      bytesInMailbox.addAndGet(-bytes);
      write.run();
      if (isLast || connection.unreadBytes() > Subscriber.MAX_UNREAD_BYTES) {
        connection.disconnect(Subscriber.DisconnectReason.TOO_MUCH_UNREAD);
      }
    });
  }

  @Override
  public boolean mayRead(KeyInterval keys) {
    return permissions.get().mayRead(keys);
  }

  /** Reports that the client lacked permission to read a key. */
  @Override
  public void onDenied(ByteString key) {
    send(() -> connection.onDenied(key, /* write= */ false));
  }

  @Override
  public void onWaiting() {
    send(queue::block);
  }

  @Override
  public void disconnect(Subscriber.DisconnectReason reason) {
    send(() -> connection.disconnect(reason));
  }
}
