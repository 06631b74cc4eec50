package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.view.KeyRights;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A proxy for a connection, used by the engine loop (the event loop that owns subscriptions and key
 * tracking). Calls are forwarded as messages to the connection's own event loop.
 */
final class PushChannel implements Subscriber.Connection {
  private final LoopLink link;
  private final SessionPeer peer;
  private final CommandQueue queue;
  private final Supplier<KeyRights> rights;
  private final AtomicLong bytesInMailbox = new AtomicLong();

  /** Whether arriving messages are dropped. Confined to the connection's event loop. */
  private boolean closed;

  /**
   * Whether the undelivered messages have exceeded their size limit. Confined to the engine loop.
   */
  private boolean overflowed;

  PushChannel(LoopLink link, SessionPeer peer, CommandQueue queue, Supplier<KeyRights> rights) {
    this.link = link;
    this.peer = peer;
    this.queue = queue;
    this.rights = rights;
  }

  void close() {
    closed = true;
  }

  void send(Runnable onLoop) {
    link.fromEngine()
        .execute(() -> {
          if (!closed) {
            onLoop.run();
          }
        });
  }

  @Override
  public void push(Reply message) {
    push(message, peer::push);
  }

  /**
   * Passes the content to {@code write} on the connection's event loop. Disconnects a client that
   * has too much unread output.
   */
  void push(Reply content, Consumer<Reply> write) {
    long bytes = RespEncoder.heapBytes(RespVersion.RESP2, content);
    if (overflowed) {
      return;
    }
    overflowed = bytesInMailbox.addAndGet(bytes) > Subscriber.MAX_UNREAD_BYTES;
    boolean isLast = overflowed;
    send(() -> {
      bytesInMailbox.addAndGet(-bytes);
      write.accept(content);
      if (isLast || peer.unreadBytes() > Subscriber.MAX_UNREAD_BYTES) {
        peer.disconnect(Subscriber.Fault.TOO_MUCH_UNREAD);
      }
    });
  }

  @Override
  public boolean mayRead(KeyInterval keys) {
    return rights.get().mayRead(keys);
  }

  @Override
  public void denied(ByteString key) {
    send(() -> peer.denied(key, false));
  }

  @Override
  public void waiting() {
    send(() -> {
      if (!queue.block()) {
        peer.disconnect(Subscriber.Fault.NOT_BEGUN);
      }
    });
  }

  @Override
  public void disconnect(Subscriber.Fault fault) {
    send(() -> peer.disconnect(fault));
  }
}
