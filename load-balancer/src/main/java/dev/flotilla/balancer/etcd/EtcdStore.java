package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.admission.QueuedCalls;
import dev.flotilla.balancer.lease.LeasePermissions;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GetState;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.concurrent.CompletableFuture;

/**
 * Sends commands and queries to the Raft group that stores etcd's keys. The returned futures fail
 * with etcd's errors. The methods that take an {@link EtcdCall} check the client's permissions.
 * Those that take {@link CallOptions} are for the balancer's own requests.
 */
record EtcdStore(MvccService service, int group, EtcdIdentity identity) {
  /** The maximum size of a request, which is the same as in etcd. */
  static final int MAX_REQUEST_BYTES = 3 << 19;

  /**
   * The query for a group's revision, size and hash. Defragment also sends it to the groups with
   * slots, and one that has migrated slots rejects the query without {@code followsMoves}.
   */
  private static final Query STATE =
      Query.newBuilder().setState(GetState.newBuilder().setFollowsMoves(true)).build();

  /** Returns this store with its requests passing through the admission queue. */
  private EtcdStore queued(EtcdCall call) {
    return new EtcdStore(
        (request, options) -> QueuedCalls.send(call.permit(), service, request, options),
        group,
        identity);
  }

  CompletableFuture<MvccAnswer.Executed> execute(Command command, CallOptions options) {
    if (command.getSerializedSize() > MAX_REQUEST_BYTES) {
      return CompletableFuture.failedFuture(EtcdErrors.requestTooLarge());
    }
    return service
        .execute(new MvccRequest.Execute(group, command), options)
        .thenApply(answer ->
            switch (answer) {
              case MvccAnswer.Executed executed -> {
                if (executed.result().getStatus() != Status.STATUS_OK) {
                  throw EtcdErrors.of(
                      executed.result().getStatus(), executed.result().getMessage());
                }
                yield executed;
              }
              case KvAnswer.Failed failed -> throw EtcdErrors.ofCommand(failed);
              case MvccAnswer.Read _ ->
                  throw new IllegalStateException("got a query result for a command");
            });
  }

  CompletableFuture<MvccAnswer.Executed> execute(TxnRequest txn, CallOptions options) {
    return execute(Command.newBuilder().setTxn(txn).build(), options);
  }

  CompletableFuture<MvccAnswer.Executed> execute(Command command, EtcdCall call) {
    Command withOwner =
        command.hasGrantLease()
            ? command.toBuilder()
                .setGrantLease(command.getGrantLease().toBuilder().setOwner(call.user()))
                .build()
            : command;
    return authorise(withOwner, call)
        .thenCompose(_ -> queued(call).execute(withOwner, call.options()));
  }

  CompletableFuture<MvccAnswer.Executed> execute(TxnRequest txn, EtcdCall call) {
    return execute(Command.newBuilder().setTxn(txn).build(), call);
  }

  /**
   * Checks that the client may execute the command and use its leases, without writing anything.
   * Revoking a lease also checks who owns it. The future fails if permission is denied.
   */
  CompletableFuture<?> authorise(Command command, EtcdCall call) {
    KvAnswer.Failed refused = call.permit().authorize(new MvccRequest.Execute(group, command));
    return refused == null
        ? leasePermissions(call).check(command, command.hasRevokeLease())
        : CompletableFuture.failedFuture(EtcdErrors.ofQuery(refused));
  }

  LeasePermissions leasePermissions(EtcdCall call) {
    return new LeasePermissions(
        call.permit(),
        group,
        new LeasePermissions.Protocol() {
          @Override
          public CompletableFuture<MvccAnswer.Read> read(Query query) {
            return EtcdStore.this.read(query, call.options());
          }

          @Override
          public RuntimeException denied() {
            return EtcdErrors.permissionDenied();
          }

          @Override
          public RuntimeException tooManyLeases() {
            return EtcdErrors.requestTooLarge();
          }
        });
  }

  /** Reads linearizably, without a minimum log index and expecting a small response. */
  CompletableFuture<MvccAnswer.Read> read(Query query, CallOptions options) {
    return read(
        new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, /* large= */ false),
        options);
  }

  CompletableFuture<MvccAnswer.Read> read(Query query, EtcdCall call) {
    return read(
        new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, /* large= */ false), call);
  }

  CompletableFuture<MvccAnswer.Read> read(MvccRequest.Read request, EtcdCall call) {
    KvAnswer.Failed refused = call.permit().authorize(request);
    return refused == null
        ? queued(call).read(request, call.options())
        : CompletableFuture.failedFuture(EtcdErrors.ofQuery(refused));
  }

  private CompletableFuture<MvccAnswer.Read> read(MvccRequest.Read request, CallOptions options) {
    return service
        .execute(request, options)
        .thenApply(answer ->
            switch (answer) {
              case MvccAnswer.Read read when read.result().getStatus() == Status.STATUS_OK -> read;
              case MvccAnswer.Read read ->
                  throw EtcdErrors.of(read.result().getStatus(), read.result().getMessage());
              case KvAnswer.Failed failed -> throw EtcdErrors.ofQuery(failed);
              case MvccAnswer.Executed _ ->
                  throw new IllegalStateException("got a command result for a query");
            });
  }

  /** Reads the store's current revision, size and hash. */
  CompletableFuture<MvccAnswer.Read> state(CallOptions options) {
    return read(STATE, options);
  }

  CompletableFuture<MvccAnswer.Read> staleState(CallOptions options) {
    return read(
        new MvccRequest.Read(group, STATE, Consistency.STALE, 0, /* large= */ false), options);
  }

  ResponseHeader header(MvccAnswer.Executed answer) {
    return header(answer.term(), answer.result().getRevision());
  }

  ResponseHeader header(MvccAnswer.Read answer) {
    return header(answer.term(), answer.result().getRevision());
  }

  ResponseHeader header(long term, long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(identity.clusterId())
        .setMemberId(identity.memberId())
        .setRevision(revision)
        .setRaftTerm(term)
        .build();
  }
}
