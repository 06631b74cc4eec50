package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.util.Iterator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An in-process gRPC call of etcd's JSON gateway, whose requests are all known in advance. */
final class LocalCall extends ServerCall<Message, Message> {
  private static final Logger log = LoggerFactory.getLogger(LocalCall.class);

  private final MethodDescriptor<Message, Message> method;
  private final Iterator<Message> requests;
  private final JsonResponseWriter writer;
  private final Context.CancellableContext context;

  /** Serialises the callbacks to the service. */
  private final SynchronizationContext events =
      new SynchronizationContext(this::onUncaughtException);

  // Accessed only by tasks on the synchronization context.
  private Listener<Message> service = new Listener<>() {};
  private int requestedMessages;
  private boolean halfClosed;

  private volatile boolean ended;
  private volatile boolean cancelled;

  /** Creates a call. Its gRPC context is cancelled when it ends. */
  LocalCall(
      MethodDescriptor<Message, Message> method,
      List<Message> requests,
      Context.CancellableContext context,
      JsonResponseWriter writer) {
    this.method = method;
    this.requests = requests.iterator();
    this.context = context;
    this.writer = writer;
    writer.onReady(this::notifyReady);
  }

  void start(ServerCallHandler<Message, Message> handler) {
    events.execute(() -> {
      service = Contexts.interceptCall(context, this, new Metadata(), handler);
      service.onReady();
      deliver();
    });
  }

  /** Called when the gateway's HTTP client disconnects. */
  void cancel() {
    events.execute(() -> {
      if (isOpen()) {
        cancelled = true;
        context.cancel(null);
        service.onCancel();
      }
    });
  }

  private boolean isOpen() {
    return !ended && !cancelled;
  }

  private void notifyReady() {
    events.execute(() -> {
      if (isOpen()) {
        service.onReady();
      }
    });
  }

  @Override
  public void request(int messages) {
    events.execute(() -> {
      requestedMessages += messages;
      deliver();
    });
  }

  private void deliver() {
    while (isOpen() && requestedMessages > 0 && requests.hasNext()) {
      requestedMessages--;
      service.onMessage(requests.next());
    }
    if (isOpen() && !halfClosed && !requests.hasNext()) {
      halfClosed = true;
      service.onHalfClose();
    }
  }

  @Override
  public boolean isReady() {
    return isOpen() && writer.isReady();
  }

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(Message message) {
    if (isOpen()) {
      writer.writeMessage(message);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!isOpen()) {
      return;
    }
    ended = true;
    writer.end(status);
    events.execute(() -> {
      service.onComplete();
      context.cancel(null);
    });
  }

  private void onUncaughtException(Thread thread, Throwable cause) {
    log.error("{} failed unexpectedly", method.getFullMethodName(), cause);
    close(Status.INTERNAL.withDescription("an unexpected error happened"), new Metadata());
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public MethodDescriptor<Message, Message> getMethodDescriptor() {
    return method;
  }
}
