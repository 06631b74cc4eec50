package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** One group in memory and in simulated time, with the operations that a worker uses. */
final class MemoryCluster {
  private static final WatchPosition POSITION = new WatchPosition(new TreeMap<>(Map.of(1, 1L)));

  private record Entry(ByteString value, long revision, long expiresAtMillis) {}

  final List<KeyWatch.Listener> watches = new ArrayList<>();
  long nanos;

  /** A full quota refuses a put unless its transaction also deletes a key. */
  boolean isFull;

  /** A balancer refuses a transaction with more operations than its user may send in a second. */
  int maxOperations = Integer.MAX_VALUE;

  private final TreeMap<ByteString, Entry> entries = new TreeMap<>(RangeOrder.BYTES);
  private final TreeMap<Long, Queue<Runnable>> timers = new TreeMap<>();
  private long revision;

  long millis() {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  Cancellable after(long delayNanos, Runnable task) {
    Queue<Runnable> due = timers.computeIfAbsent(nanos + delayNanos, time -> new ArrayDeque<>());
    due.add(task);
    return () -> due.remove(task);
  }

  void runFor(Duration time) {
    long end = nanos + time.toNanos();
    while (!timers.isEmpty() && timers.firstKey() <= end) {
      nanos = timers.firstKey();
      Runnable next = timers.firstEntry().getValue().poll();
      if (next == null) {
        timers.remove(nanos);
      } else {
        next.run();
      }
    }
    nanos = end;
  }

  Cancellable watch(KeyWatch.Listener listener) {
    watches.add(listener);
    listener.onProgress(POSITION);
    return () -> watches.remove(listener);
  }

  KvAnswer execute(KvRequest request) {
    return switch (request) {
      case KvRequest.Txn txn -> commit(txn.ops());
      case KvRequest.Write write ->
          switch (commit(List.of(write.message()))) {
            case KvAnswer.OpFailed failed -> failed.cause();
            case KvAnswer answer -> ((KvAnswer.Committed) answer).answer(0, write.message());
          };
      case KvRequest.Read read -> read(read.message().getGet().getKey());
      case KvRequest.Scan scan -> list(scan.range(), scan.limit());
      default -> throw new IllegalArgumentException(request.toString());
    };
  }

  private KvAnswer read(ByteString key) {
    Entry entry = entries.get(key);
    return entry == null
        ? new KvAnswer.Absent(1, 1)
        : new KvAnswer.Found(
            1, 1, entry.revision, entry.value, entry.value.size(), entry.expiresAtMillis, millis());
  }

  private KvAnswer list(KeyInterval range, int limit) {
    List<KvAnswer.Key> keys = new ArrayList<>();
    for (var each : entries.subMap(range.start(), range.end()).entrySet()) {
      if (keys.size() == limit) {
        return new KvAnswer.Keys(1, 1, keys, each.getKey());
      }
      Entry entry = each.getValue();
      keys.add(new KvAnswer.Key(each.getKey(), entry.revision, entry.value.size(), 0, entry.value));
    }
    return new KvAnswer.Keys(1, 1, keys, null);
  }

  private KvAnswer commit(List<Command> ops) {
    if (ops.size() > maxOperations) {
      return KvAnswer.Failed.notApplied(1, 1, KvAnswer.FailureCode.TOO_LARGE, "over the rate");
    }
    for (int i = 0; i < ops.size(); i++) {
      Command op = ops.get(i);
      Condition condition = CommandOperation.of(op).condition(op);
      Entry entry = entries.get(CommandOperation.of(op).key(op));
      if (entry == null
          ? condition.hasRevisionIs()
          : condition.getAbsent()
              || (condition.hasRevisionIs() && condition.getRevisionIs() != entry.revision)) {
        return new KvAnswer.OpFailed(1, 1, i, new KvAnswer.ConditionFailed(1, 1, 0));
      }
      if (isFull && op.hasPut() && ops.stream().noneMatch(Command::hasDelete)) {
        return new KvAnswer.OpFailed(
            1, 1, i, KvAnswer.Failed.notApplied(1, 1, KvAnswer.FailureCode.QUOTA_EXCEEDED, "full"));
      }
    }
    return new KvAnswer.Committed(1, 1, ops.stream().map(this::apply).toList());
  }

  private CommandResult apply(Command op) {
    ByteString key = CommandOperation.of(op).key(op);
    CommandResult.Builder result = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
    if (op.hasDelete()) {
      remove(key);
      return result.build();
    }
    long ttlMillis = op.hasPut() ? op.getPut().getTtlMillis() : op.getTouch().getTtlMillis();
    long expiry = ttlMillis == 0 ? 0 : millis() + ttlMillis;
    Entry entry =
        op.hasPut()
            ? new Entry(op.getPut().getValue(), ++revision, expiry)
            : new Entry(entries.get(key).value, entries.get(key).revision, expiry);
    entries.put(key, entry);
    if (op.hasPut()) {
      publish(Event.EventType.PUT, key);
    }
    if (ttlMillis > 0) {
      after(
          TimeUnit.MILLISECONDS.toNanos(ttlMillis),
          () -> {
            if (entry.equals(entries.get(key))) {
              remove(key);
            }
          });
    }
    return result.setRevision(entry.revision).build();
  }

  private void remove(ByteString key) {
    entries.remove(key);
    publish(Event.EventType.DELETE, key);
  }

  private void publish(Event.EventType type, ByteString key) {
    Event event = Event.newBuilder().setType(type).setKv(KeyValue.newBuilder().setKey(key)).build();
    watches.forEach(watch -> watch.onChanges(List.of(event), POSITION));
  }
}
