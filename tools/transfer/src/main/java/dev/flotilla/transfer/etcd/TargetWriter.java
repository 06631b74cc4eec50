package dev.flotilla.transfer.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveResponse;
import dev.flotilla.proto.etcd.v3.MigrationGrpc;
import dev.flotilla.proto.mvcc.v1.CopiedLease;
import dev.flotilla.proto.mvcc.v1.CopyKeys;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Gatherers;

/**
 * Writes the changes of a migration from etcd in batches, with their leases. The target decides
 * which keys the copy may replace.
 *
 * <p>A watch does not show renewals, so the source is asked about each lease when it is due. Until
 * the copy ends, the target's leases outlast the source's, whose expiry arrives as deletes.
 */
final class TargetWriter {
  /** The batch size, which is the default limit on a transaction's operations in both stores. */
  private static final int MAX_CHANGES = 128;

  private static final int MAX_BYTES = 1 << 20;

  /** This is more than the copy waits for a store, so no key expires during an outage. */
  private static final long LEASE_MARGIN_SECONDS = 360;

  /** A lease of the source. Its TTL is 0 if it has ended. */
  private record Lease(long ttlSeconds, long endSeconds) {}

  private final EtcdEndpoint source;
  private final EtcdEndpoint target;
  private final Map<Long, Lease> leases = new HashMap<>();
  private final List<Event> batch = new ArrayList<>();
  private int batchBytes;
  private long leasesCheckedSeconds = nowSeconds();

  /** The fields that all requests share. */
  final CopyKeys.Builder template = CopyKeys.newBuilder();

  /** Receives each change that was sent, and whether the target kept its own key instead. */
  BiConsumer<Event, Boolean> onAnswer = (_, _) -> {};

  TargetWriter(EtcdEndpoint source, EtcdEndpoint target) {
    this.source = source;
    this.target = target;
  }

  private static long nowSeconds() {
    return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
  }

  /** Returns whether the source still has the lease, which is then copied. It always has 0. */
  boolean isLive(long lease) throws CopyException, InterruptedException {
    if (lease != 0 && !leases.containsKey(lease)) {
      ask(lease);
    }
    return lease == 0 || leases.getOrDefault(lease, new Lease(0, 0)).ttlSeconds > 0;
  }

  private void ask(long id) throws CopyException, InterruptedException {
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
    LeaseTimeToLiveResponse lease =
        source.call(to -> LeaseGrpc.newBlockingV2Stub(to).leaseTimeToLive(request));
    leases.put(
        id,
        new Lease(
            lease.getTTL() < 0 ? 0 : lease.getGrantedTTL(),
            nowSeconds() + Math.max(0, lease.getTTL())));
  }

  private CopiedLease copyOf(long id, long marginSeconds) {
    Lease lease = leases.getOrDefault(id, new Lease(0, 0));
    return CopiedLease.newBuilder()
        .setId(id)
        .setTtlSeconds(lease.ttlSeconds)
        .setRemainingSeconds(
            lease.ttlSeconds == 0 ? 0 : lease.endSeconds - nowSeconds() + marginSeconds)
        .build();
  }

  /** Extends the leases that are due, at most once a second, and ends those that have ended. */
  void renewLeases() throws CopyException, InterruptedException {
    long now = nowSeconds();
    if (now != leasesCheckedSeconds) {
      leasesCheckedSeconds = now;
      updateLeases(
          leases.entrySet().stream()
              .filter(each -> each.getValue().endSeconds <= now)
              .map(Map.Entry::getKey)
              .toList(),
          LEASE_MARGIN_SECONDS);
    }
  }

  /** Gives all leases the time that they have left in the source. */
  void settleLeases() throws CopyException, InterruptedException {
    updateLeases(List.copyOf(leases.keySet()), 0);
  }

  private void updateLeases(List<Long> ids, long marginSeconds)
      throws CopyException, InterruptedException {
    flush();
    for (List<Long> some : ids.stream().gather(Gatherers.windowFixed(MAX_CHANGES)).toList()) {
      CopyKeys.Builder request = template.clone();
      for (long id : some) {
        ask(id);
        request.addLeases(copyOf(id, marginSeconds));
      }
      var _ = send(request);
    }
    leases.values().removeIf(lease -> lease.ttlSeconds == 0);
  }

  /** Adds a change, or returns false for a put whose lease has ended. */
  boolean add(Event change) throws CopyException, InterruptedException {
    int revisionStart = startOfRevision(change);
    if (revisionStart == batch.size()) {
      renewLeases(); // A renewal flushes, so it must not happen within a revision.
    }
    if (!isLive(change.getKv().getLease())) {
      return false;
    }
    if (isFullFor(change) && revisionStart > 0) {
      flush(Math.min(revisionStart, batch.size()));
    }
    if (isFullFor(change)) {
      flush(); // The revision alone exceeds a batch.
    }
    batch.add(change);
    batchBytes += change.getSerializedSize();
    return true;
  }

  private boolean isFullFor(Event change) {
    return batch.size() == MAX_CHANGES || batchBytes + change.getSerializedSize() > MAX_BYTES;
  }

  /**
   * Returns where the batch's changes of the next change's revision start. A batch ends there, so
   * that the target's readers see the source's transactions whole.
   */
  private int startOfRevision(Event next) {
    int start = batch.size();
    while (start > 0
        && batch.get(start - 1).getKv().getModRevision() == next.getKv().getModRevision()) {
      start--;
    }
    return start;
  }

  void flush() throws CopyException, InterruptedException {
    flush(batch.size());
  }

  private void flush(int count) throws CopyException, InterruptedException {
    if (count > 0) {
      List<Event> sent = batch.subList(0, count);
      commit(sent);
      sent.clear();
      batchBytes = batch.stream().mapToInt(Event::getSerializedSize).sum();
    }
  }

  /** The target's limits are configurable, so a batch that exceeds them is split in half. */
  private void commit(List<Event> changes) throws CopyException, InterruptedException {
    CopyKeys.Builder request = template.clone().addAllChanges(changes);
    changes.stream()
        .map(change -> change.getKv().getLease())
        .filter(id -> id != 0)
        .distinct()
        .forEach(id -> request.addLeases(copyOf(id, LEASE_MARGIN_SECONDS)));
    try {
      List<Integer> kept = send(request);
      for (int i = 0; i < changes.size(); i++) {
        onAnswer.accept(changes.get(i), kept.contains(i));
      }
    } catch (CopyException e) {
      if (!e.isTooLarge()) {
        throw e;
      } else if (changes.size() == 1) {
        KeyValue kv = changes.getFirst().getKv();
        throw new CopyException(
            "the key %s has a value of %,d bytes, more than this cluster takes"
                .formatted(formatKey(kv.getKey()), kv.getValue().size()),
            e);
      }
      commit(changes.subList(0, changes.size() / 2));
      commit(changes.subList(changes.size() / 2, changes.size()));
    }
  }

  /** Returns the positions of the changes for which the target kept its own keys. */
  List<Integer> send(CopyKeys.Builder request) throws CopyException, InterruptedException {
    try {
      return target
          .call(to -> MigrationGrpc.newBlockingV2Stub(to).copyKeys(request.build()))
          .getKeptList();
    } catch (CopyException e) {
      throw e.code() == Status.Code.UNIMPLEMENTED
          ? new CopyException(target + " is not a Flotilla balancer of version 0.8 or later", e)
          : e;
    }
  }

  static String formatKey(ByteString key) {
    return TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), 200)));
  }
}
