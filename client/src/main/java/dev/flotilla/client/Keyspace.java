package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A small, ordered key-value store with MVCC history, for configuration, service discovery, locks
 * and elections. It is separate from the sharded keys of {@link FlotillaClient#get} and {@link
 * FlotillaClient#put}. etcd's clients see the same keys at the balancer's port 2379.
 *
 * {@snippet :
 * Keyspace keyspace = client.keyspace();
 * keyspace.put("config/limit", "100");
 * Watch watch = keyspace.watch("config/");
 * }
 *
 * <p>All methods block and throw a {@link FlotillaException} like those of the client.
 */
public final class Keyspace {
  private final KeyspaceCalls calls;

  Keyspace(KeyspaceCalls calls) {
    this.calls = calls;
  }

  private static RangeRequest.Builder prefixRange(String prefix) {
    ByteString bytes = Utf8.of(prefix);
    return RangeRequest.newBuilder()
        .setKey(KeyInterval.firstOf(bytes))
        .setRangeEnd(KeyInterval.afterPrefix(bytes));
  }

  /**
   * Returns the entry of a key, or empty if the key is absent.
   *
   * {@snippet :
   * Optional<KeyspaceEntry> limit = client.keyspace().get("config/limit");
   * }
   */
  public Optional<KeyspaceEntry> get(String key) {
    RangeRequest range = RangeRequest.newBuilder().setKey(Utf8.of(key)).build();
    return entries(range).stream().findFirst();
  }

  /**
   * Returns all keys that begin with a prefix, in order and as of one revision.
   *
   * {@snippet :
   * List<KeyspaceEntry> services = client.keyspace().list("services/");
   * }
   */
  public List<KeyspaceEntry> list(String prefix) {
    return entries(prefixRange(prefix).build());
  }

  private List<KeyspaceEntry> entries(RangeRequest range) {
    return calls.range(range).getKvsList().stream().map(KeyspaceEntry::new).toList();
  }

  /**
   * Sets a key.
   *
   * {@snippet :
   * long revision = client.keyspace().put("config/limit", "100");
   * }
   *
   * @return the keyspace's new revision
   */
  public long put(String key, String value) {
    return calls.put(Utf8.of(key), value, 0);
  }

  /**
   * Sets a key that is deleted when the lease ends.
   *
   * {@snippet :
   * Lease lease = client.keyspace().lease(Duration.ofSeconds(10));
   * client.keyspace().put("services/web/10.0.0.7", "8080", lease);
   * }
   *
   * @return the keyspace's new revision
   */
  public long put(String key, String value, Lease lease) {
    return calls.put(Utf8.of(key), value, lease.id());
  }

  /**
   * Deletes a key.
   *
   * {@snippet :
   * boolean existed = client.keyspace().delete("config/limit");
   * }
   *
   * @return whether it existed
   */
  public boolean delete(String key) {
    DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(Utf8.of(key)).build();
    RequestOp.Builder operation = RequestOp.newBuilder().setRequestDeleteRange(delete);
    CommandResult result = calls.commit(TxnRequest.newBuilder().addSuccess(operation));
    return result.getTxn().getResponses(0).getResponseDeleteRange().getDeleted() > 0;
  }

  /**
   * Watches the keys with a prefix, starting now.
   *
   * {@snippet :
   * Watch watch = client.keyspace().watch("services/");
   * }
   */
  public Watch watch(String prefix) {
    return Watch.fromNow(calls, KeyInterval.ofPrefix(Utf8.of(prefix)));
  }

  /**
   * Watches the keys with a prefix, starting at a revision that may be in the past.
   *
   * {@snippet :
   * Watch watch = client.keyspace().watch("services/", 4711);
   * }
   */
  public Watch watch(String prefix, long revision) {
    return new Watch(calls, KeyInterval.ofPrefix(Utf8.of(prefix)), revision);
  }

  /**
   * Creates a lease for keys that must not outlive this process.
   *
   * {@snippet :
   * Lease lease = client.keyspace().lease(Duration.ofSeconds(10));
   * }
   *
   * @param ttl how long the cluster waits for a renewal, in whole seconds; 2 s at least
   */
  public Lease lease(Duration ttl) {
    return Lease.grant(calls, ttl);
  }

  /**
   * Waits for a lock without a time limit. Requests are served in order of arrival.
   *
   * {@snippet :
   * try (Lock lock = client.keyspace().lock("jobs/nightly")) {
   *   System.out.println("mine");
   * }
   * }
   *
   * @throws IllegalStateException when this thread holds the lock, which is not reentrant
   */
  public Lock lock(String name) {
    calls.checkNotHeld(name);
    return lock(name, Lock.FOREVER).orElseThrow();
  }

  /**
   * Waits for a lock.
   *
   * {@snippet :
   * Optional<Lock> lock = client.keyspace().lock("jobs/nightly", Duration.ZERO);
   * }
   *
   * @param timeout how long to wait, or zero to take the lock only if it is free
   * @return empty when the lock was not acquired in time
   */
  public Optional<Lock> lock(String name, Duration timeout) {
    return LockQueueEntry.await(calls, Utf8.of(name), ByteString.EMPTY, Lock.TTL, timeout)
        .map(entry -> calls.addHeld(name, new Lock(entry)));
  }

  /**
   * Joins an election and waits without a time limit until this process is the leader.
   *
   * {@snippet :
   * Leadership leadership = client.keyspace().elect("scheduler", "10.0.0.7:9000");
   * }
   *
   * @param value published to other clients by {@link #leader}
   * @throws IllegalStateException when this thread is the leader already
   */
  public Leadership elect(String name, String value) {
    calls.checkNotHeld(name);
    return LockQueueEntry.await(calls, Utf8.of(name), Utf8.of(value), Lock.TTL, Lock.FOREVER)
        .map(entry -> calls.addHeld(name, new Leadership(entry)))
        .orElseThrow();
  }

  /**
   * Returns the leader's entry, with the value it proclaimed, or empty if there is no leader.
   *
   * {@snippet :
   * Optional<String> leader = client.keyspace().leader("scheduler").map(KeyspaceEntry::text);
   * }
   */
  public Optional<KeyspaceEntry> leader(String name) {
    ByteString election = Utf8.of(name);
    long revision = calls.revision();
    RangeRequest candidates = LockKeys.candidates(election).setRevision(revision).build();
    return LockKeys.holder(election, calls.range(candidates).getKvsList())
        .map(key -> RangeRequest.newBuilder().setKey(key).setRevision(revision).build())
        .map(range -> entries(range).getFirst());
  }
}
