package dev.flotilla.client.meta;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangePages;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Compact;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import dev.flotilla.proto.mvcc.v1.RevokeLease;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Reads, writes and follows (watches) the keys of the metadata group (the Raft group that stores
 * the cluster's configuration). Never blocks; futures fail with a {@link MetaException}.
 */
public final class MetaStore {
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final MvccService service;

  private final int group;

  private final RouterEnvironment environment;

  private MetaStore(MvccService service, int group, RouterEnvironment environment) {
    this.service = service;
    this.group = group;
    this.environment = environment;
  }

  /** Returns a store for the metadata group, or empty if the cluster has none. */
  public static Optional<MetaStore> of(
      List<GroupView> groups, MvccService service, RouterEnvironment environment) {
    return groups.stream()
        .filter(GroupView::isMeta)
        .findFirst()
        .map(meta -> new MetaStore(service, meta.id(), environment));
  }

  /** Reads a key linearizably. The result is empty if the key is absent. */
  public CompletableFuture<Optional<MetaCopy.Entry>> get(String key) {
    RangeRequest range = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return read(range)
        .thenApply(result ->
            result.getRange().getResponse().getKvsList().stream()
                .findFirst()
                .map(MetaStore::entry));
  }

  private CompletableFuture<QueryResult> read(RangeRequest range) {
    return read(Query.newBuilder().setRange(range).build());
  }

  /** Runs a linearizable query, which has no minimum log index and may have a large response. */
  private CompletableFuture<QueryResult> read(Query query) {
    return service
        .execute(
            new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, /* large= */ true),
            CallOptions.DEFAULT)
        .thenApply(answer ->
            switch (answer) {
              case MvccAnswer.Read read -> {
                check(read.result().getStatus(), read.result().getMessage());
                yield read.result();
              }
              case KvAnswer.Failed failed -> throw new MetaException(failed);
              case MvccAnswer.Executed unused ->
                  throw new IllegalStateException("got a command result for a query");
            });
  }

  /** Reads all keys with a prefix linearizably, as of one revision. */
  public CompletableFuture<MetaCopy> getAll(String prefix) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    RangePages pages =
        new RangePages(
            RangeRequest.newBuilder()
                .setKey(start)
                .setRangeEnd(KeyInterval.afterPrefix(start))
                .build());
    return getPages(pages, pages.first());
  }

  private CompletableFuture<MetaCopy> getPages(RangePages pages, RangeRequest page) {
    return read(page)
        .thenCompose(result -> {
          Optional<RangeRequest> nextPage = pages.add(result.getRange());
          if (nextPage.isPresent()) {
            return getPages(pages, nextPage.get());
          }
          SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();
          for (KeyValue kv : pages.response().getKvsList()) {
            entries.put(kv.getKey().toStringUtf8(), entry(kv));
          }
          long revision = page.getRevision() > 0 ? page.getRevision() : result.getRevision();
          return CompletableFuture.completedFuture(new MetaCopy(revision, entries));
        });
  }

  /** Runs a task after a short retry delay. */
  public void retryLater(Runnable task) {
    environment.timer().after(PAUSE_NANOS, task);
  }

  static MetaCopy.Entry entry(KeyValue kv) {
    return new MetaCopy.Entry(kv.getValue(), kv.getModRevision());
  }

  /** Commits at most once. Completes with the new revision, or empty if a condition failed. */
  public CompletableFuture<OptionalLong> commit(MetaTransaction transaction) {
    return execute(Command.newBuilder().setTxn(transaction.toProto()))
        .thenApply(result ->
            result.getTxn().getSucceeded()
                ? OptionalLong.of(result.getRevision())
                : OptionalLong.empty());
  }

  /** Discards the history before a revision. A follower that is behind it reads all keys again. */
  public CompletableFuture<?> compact(long revision) {
    return execute(Command.newBuilder().setCompact(Compact.newBuilder().setRevision(revision)));
  }

  /** Creates a lease, and returns its id. */
  public CompletableFuture<Long> grantLease(int ttlSeconds) {
    return execute(
            Command.newBuilder().setGrantLease(GrantLease.newBuilder().setTtlSeconds(ttlSeconds)))
        .thenApply(CommandResult::getLease);
  }

  /** Ends a lease, which deletes its keys. */
  public CompletableFuture<?> revokeLease(long id) {
    return execute(Command.newBuilder().setRevokeLease(RevokeLease.newBuilder().setId(id)));
  }

  /** Renews a lease unless it has expired, and returns the current revision. */
  public CompletableFuture<Long> renewLease(long id) {
    return execute(Command.newBuilder().setRenewLeases(RenewLeases.newBuilder().addIds(id)))
        .thenApply(CommandResult::getRevision);
  }

  /** Reads the whole seconds left on a key's lease, or 0 if the key is absent or has no lease. */
  public CompletableFuture<Long> remainingLeaseSeconds(String key) {
    return read(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
        .thenCompose(found -> {
          GetLease.Builder lease = GetLease.newBuilder();
          found.getRange().getResponse().getKvsList().forEach(kv -> lease.setId(kv.getLease()));
          return read(Query.newBuilder().setLease(lease).build());
        })
        .thenApply(result -> result.getLease().getRemainingSeconds());
  }

  private CompletableFuture<CommandResult> execute(Command.Builder command) {
    return service
        .execute(new MvccRequest.Execute(group, command.build()), CallOptions.DEFAULT)
        .thenApply(answer ->
            switch (answer) {
              case MvccAnswer.Executed executed -> {
                check(executed.result().getStatus(), executed.result().getMessage());
                yield executed.result();
              }
              case KvAnswer.Failed failed -> throw new MetaException(failed);
              case MvccAnswer.Read unused ->
                  throw new IllegalStateException("got a query result for a command");
            });
  }

  private static void check(Status status, String message) {
    if (status != Status.STATUS_OK) {
      throw new MetaException(
          /* outcomeUnknown= */ false, message.isEmpty() ? status.name() : message);
    }
  }

  /**
   * Keeps a copy of the keys that begin with a prefix until the follower is closed.
   *
   * @param onCopy receives the first copy as soon as one replica responds, and a new one after
   *     every change. Called by one thread at a time; must not block
   */
  public MetaFollower follow(String prefix, Consumer<MetaCopy> onCopy) {
    MetaFollower follower =
        new MetaFollower(service, group, environment, ByteString.copyFromUtf8(prefix), onCopy);
    follower.begin();
    return follower;
  }
}
