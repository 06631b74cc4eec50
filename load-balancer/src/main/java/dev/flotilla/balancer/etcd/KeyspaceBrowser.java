package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.LeasePage;
import dev.flotilla.proto.mvcc.v1.ListLeases;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangePage;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Lists the keys, locks and leases of an etcd keyspace page by page, for one dashboard request. The
 * caller has the same permissions as on the etcd port. The methods block, and throw etcd's errors
 * as {@link io.grpc.StatusRuntimeException}.
 */
public final class KeyspaceBrowser {
  private static final int PAGE_BYTES = 1 << 20;

  /** The maximum number of keys to scan for one page of locks, which have no index. */
  private static final int MAX_SCANNED_KEYS = 10_000;

  private static final int MAX_KEYS_PER_LEASE = 5;

  /** A page of results, and the cursor of the next page, or null if this is the last. */
  public record Page<T, C>(List<T> items, @Nullable C next) {}

  /** A lease in a listing, with the first few attached keys that the caller may read. */
  public record LeaseEntry(long id, LeaseInfo info, List<ByteString> keys, boolean moreKeys) {}

  /** A lock or election in a listing, with the holder's key but not its value. */
  public record LockEntry(ByteString name, KeyValue holder, int waiters) {}

  private final EtcdStore store;
  private final EtcdCall call;

  public KeyspaceBrowser(MvccService service, int group, Permit permit) {
    // The listings report no etcd cluster id or client URL, so both are left empty.
    this.store = new EtcdStore(service, group, EtcdIdentity.of("", group, ""));
    // The call has no deadline, and fails instead of waiting while there is no leader.
    this.call = new EtcdCall(permit, null, /* needsLeader= */ true);
  }

  public Page<KeyValue, ByteString> keys(KeyInterval range, int limit) {
    return read(range, limit, /* keysOnly= */ false);
  }

  /** Reads one page, without etcd's total key count, which may take long to compute. */
  private Page<KeyValue, ByteString> read(KeyInterval range, int limit, boolean keysOnly) {
    if (range.isEmpty()) {
      return new Page<>(List.of(), null);
    }
    ByteString end = range.end();
    RangeRequest.Builder request =
        RangeRequest.newBuilder()
            .setKey(range.start())
            .setRangeEnd(end == null ? KeyInterval.UNBOUNDED : end)
            .setLimit(limit)
            .setKeysOnly(keysOnly);
    Query query = Query.newBuilder().setRange(request).setPageBytes(PAGE_BYTES).build();
    await(call.reserve(PAGE_BYTES).thenApply(_ -> true));
    // The 0 means that the read waits for no particular log index.
    MvccRequest.Read read =
        new MvccRequest.Read(store.group(), query, Consistency.LINEARIZABLE, 0, /* large= */ true);
    RangePage page = await(store.read(read, call)).result().getRange();
    List<KeyValue> kvs = page.getResponse().getKvsList();
    if (page.getResponse().getMore() && !kvs.isEmpty()) {
      return new Page<>(kvs, KeyInterval.after(kvs.getLast().getKey()));
    }
    return new Page<>(kvs, page.getNextKey().isEmpty() ? null : page.getNextKey());
  }

  /** Lists locks and elections. Each appears on the page that covers its holder's key. */
  public Page<LockEntry, ByteString> locks(KeyInterval range, int limit) {
    Page<KeyValue, ByteString> searched = read(range, MAX_SCANNED_KEYS, /* keysOnly= */ true);
    Map<ByteString, Optional<LockEntry>> byName = new HashMap<>();
    List<LockEntry> locks = new ArrayList<>();
    for (KeyValue kv : searched.items()) {
      ByteString name = LockKeys.nameOf(kv).orElse(null);
      if (name == null) {
        continue;
      }
      if (byName.size() == limit && !byName.containsKey(name)) {
        return new Page<>(locks, kv.getKey());
      }
      byName
          .computeIfAbsent(name, this::readLock)
          .filter(lock -> lock.holder().getKey().equals(kv.getKey()))
          .ifPresent(locks::add);
    }
    return new Page<>(locks, searched.next());
  }

  /** Reads a lock's holder and counts its waiters. Returns empty if the lock has been released. */
  private Optional<LockEntry> readLock(ByteString name) {
    // Only the holder's key is kept. Read under a separate permit, whose closing releases the
    // memory reserved for the waiters' keys.
    try (Permit permit = call.permit().sequentialChild()) {
      EtcdCall step = new EtcdCall(permit, null, /* needsLeader= */ true);
      List<KeyValue> contenders =
          await(RangeCall.read(store, step, LockKeys.candidates(name).build()))
              .getKvsList()
              .stream()
              .filter(kv -> LockKeys.nameOf(kv).filter(name::equals).isPresent())
              .toList();
      return contenders.stream()
          .min(Comparator.comparingLong(KeyValue::getCreateRevision))
          .map(holder -> new LockEntry(name, holder, contenders.size() - 1));
    }
  }

  /**
   * Lists the leases that the caller may see, after the given id or, if null, from the start. The
   * cursor is always one of them, so that it does not reveal the id of another user's lease.
   */
  public Page<LeaseEntry, Long> leases(@Nullable Long after, int limit) {
    ListLeases.Builder list = ListLeases.newBuilder();
    if (after != null) {
      list.setAfter(true).setAfterId(after);
    }
    List<LeaseEntry> leases = new ArrayList<>();
    while (true) {
      LeasePage page =
          await(store.read(Query.newBuilder().setLeases(list).build(), call)).result().getLeases();
      for (int i = 0; i < page.getIdsCount(); i++) {
        if (await(store.leasePermissions(call).isVisible(page, i))) {
          if (leases.size() == limit) {
            return new Page<>(leases, leases.getLast().id());
          }
          readLease(page.getIds(i)).ifPresent(leases::add);
        }
      }
      if (!page.getMore()) {
        return new Page<>(leases, null);
      }
      list.setAfter(true).setAfterId(page.getIdsList().getLast());
    }
  }

  /** Reads a lease, or returns empty if it has expired or been revoked. */
  private Optional<LeaseEntry> readLease(long id) {
    Query query =
        Query.newBuilder().setLease(GetLease.newBuilder().setId(id).setKeys(true)).build();
    // This overload checks no permissions, so the keys are filtered below.
    LeaseInfo info = await(store.read(query, call.options())).result().getLease();
    List<ByteString> readable =
        info.getKeysList().stream()
            .filter(call.permit().permissionsIn(store.group())::mayRead)
            .toList();
    return info.getGrantedSeconds() == 0
        ? Optional.empty()
        : Optional.of(
            new LeaseEntry(
                id,
                info.toBuilder().clearKeys().build(),
                readable.stream().limit(MAX_KEYS_PER_LEASE).toList(),
                readable.size() > MAX_KEYS_PER_LEASE));
  }

  private static <T> T await(CompletableFuture<T> future) {
    try {
      return future.join();
    } catch (CompletionException e) {
      throw EtcdErrors.statusOf(e).asRuntimeException();
    }
  }
}
