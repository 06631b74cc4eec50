package dev.flotilla.raft.node;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * A thread-safe client channel that numbers its requests and records every reply. A reply becomes
 * visible once it is flushed.
 */
public final class RecordingClient implements ClientChannel {
  private final Map<Long, List<Reply>> replies = new TreeMap<>();
  private final List<Reply> unflushed = new ArrayList<>();
  private long nextId = 1;
  private int flushes;
  private volatile boolean closed;

  public void leave() {
    closed = true;
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  @Override
  public synchronized void reply(Reply reply) {
    unflushed.add(reply);
  }

  @Override
  public synchronized void flush() {
    flushes++;
    for (Reply reply : unflushed) {
      replies.computeIfAbsent(reply.getId(), id -> new ArrayList<>()).add(reply);
    }
    unflushed.clear();
  }

  public synchronized int flushes() {
    return flushes;
  }

  /** Returns all replies to a request. More than one indicates a bug. */
  public synchronized List<Reply> repliesTo(long id) {
    return List.copyOf(replies.getOrDefault(id, List.of()));
  }

  public synchronized boolean isAnswered(long id) {
    return replies.containsKey(id);
  }

  public Reply reply(long id) {
    List<Reply> all = repliesTo(id);
    if (all.size() != 1) {
      throw new AssertionError("request " + id + " has the replies " + all);
    }
    return all.getFirst();
  }

  public synchronized long nextId() {
    return nextId++;
  }

  public synchronized long lastId() {
    return nextId - 1;
  }

  public long command(BiConsumer<ClientChannel, RequestBatch> node, int group, String text) {
    return command(node, group, text, 0);
  }

  public long command(
      BiConsumer<ClientChannel, RequestBatch> node, int group, String text, int timeoutMillis) {
    long id = nextId();
    send(
        node,
        Request.newBuilder()
            .setId(id)
            .setGroup(group)
            .setCommand(ByteString.copyFromUtf8(text))
            .setTimeoutMillis(timeoutMillis)
            .build());
    return id;
  }

  public long query(BiConsumer<ClientChannel, RequestBatch> node, int group, String text) {
    return query(node, group, text, ReadConsistency.READ_CONSISTENCY_UNSPECIFIED, 0);
  }

  public long query(
      BiConsumer<ClientChannel, RequestBatch> node,
      int group,
      String text,
      ReadConsistency consistency,
      int timeoutMillis) {
    long id = nextId();
    send(
        node,
        Request.newBuilder()
            .setId(id)
            .setGroup(group)
            .setQuery(ByteString.copyFromUtf8(text))
            .setConsistency(consistency)
            .setTimeoutMillis(timeoutMillis)
            .build());
    return id;
  }

  public void send(BiConsumer<ClientChannel, RequestBatch> node, Request... requests) {
    node.accept(this, RequestBatch.newBuilder().addAllRequests(List.of(requests)).build());
  }
}
