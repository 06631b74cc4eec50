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

/** Stands in for a connection on the engine loop, and turns calls into messages to its loop. */
final class PushChannel implements Subscriber.Connection {
  private final LoopLink link;
  private final SessionPeer peer;
  private final CommandQueue queue;
  private final Supplier<KeyRights> rights;
  private final AtomicLong bytesInMailbox = new AtomicLong();

  /** Confined to the connection's loop. Messages that arrive after closing are dropped. */
  private boolean closed;

  /** Confined to the engine loop. */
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

  /** Has the connection's loop write the content. A client that is too far behind is closed. */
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
