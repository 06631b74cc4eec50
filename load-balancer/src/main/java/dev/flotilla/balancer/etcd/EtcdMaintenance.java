package dev.flotilla.balancer.etcd;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.proto.etcd.v3.AlarmMember;
import dev.flotilla.proto.etcd.v3.AlarmRequest;
import dev.flotilla.proto.etcd.v3.AlarmResponse;
import dev.flotilla.proto.etcd.v3.AlarmType;
import dev.flotilla.proto.etcd.v3.DefragmentResponse;
import dev.flotilla.proto.etcd.v3.HashKVResponse;
import dev.flotilla.proto.etcd.v3.HashResponse;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import dev.flotilla.proto.etcd.v3.StatusResponse;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** etcd's Maintenance service: status, hashes, alarms and defragmentation. */
record EtcdMaintenance(EtcdStore store, EtcdCluster cluster, SpaceReclaimer space) {

  void addTo(MethodTable methods) {
    methods.addUnary(MaintenanceGrpc.getStatusMethod(), (_, call) -> readStatus(call::options));
    methods.addUnary(
        MaintenanceGrpc.getHashMethod(),
        (_, call) -> store.state(call.options()).thenApply(this::hashAll));
    methods.addUnary(
        MaintenanceGrpc.getHashKVMethod(),
        (request, call) ->
            store.state(call.options()).thenApply(state -> hashAt(request.getRevision(), state)));
    methods.addLocal(MaintenanceGrpc.getAlarmMethod(), this::alarm);
    methods.addUnary(
        MaintenanceGrpc.getDefragmentMethod(),
        (_, call) ->
            space.defragment(call).thenApply(_ -> DefragmentResponse.getDefaultInstance()));
    methods.addFailing(
        MaintenanceGrpc.getMoveLeaderMethod(),
        request ->
            cluster.isMember(request.getTargetID())
                ? EtcdErrors.unsupported("leadership is moved with the flotilla command")
                : EtcdErrors.memberNotFound());
  }

  /** Without a leader, returns the status of any replica and lists the error in the response. */
  CompletableFuture<StatusResponse> readStatus(Supplier<CallOptions> options) {
    return store
        .state(options.get())
        .thenApply(state -> status(state).setLeader(cluster.leader()).build())
        .exceptionallyCompose(error ->
            store
                .staleState(options.get())
                .thenApply(state ->
                    status(state)
                        .addErrors(String.valueOf(EtcdErrors.statusOf(error).getDescription()))
                        .build()));
  }

  private StatusResponse.Builder status(MvccAnswer.Read state) {
    // The JSON gateway omits a size of 0, which clients treat as an error.
    long bytes = Math.max(1, state.result().getState().getBytes());
    return StatusResponse.newBuilder()
        .addAllErrors(
            alarms().stream()
                .map(alarm ->
                    "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " alarm:NOSPACE ")
                .toList())
        .setHeader(store.header(state))
        .setVersion(EtcdServices.VERSION)
        .setDbSize(Math.max(bytes, state.result().getState().getDiskBytes()))
        .setDbSizeInUse(bytes)
        .setRaftIndex(state.index())
        .setRaftAppliedIndex(state.index())
        .setRaftTerm(state.term());
  }

  /**
   * Handles an alarm request. The only alarm is NOSPACE, which clears automatically when disk space
   * is available, so disarming has no effect.
   */
  private AlarmResponse alarm(AlarmRequest request) {
    if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
      throw EtcdErrors.unsupported("alarms cannot be raised by hand");
    }
    boolean listsAlarms =
        request.getAction() == AlarmRequest.AlarmAction.GET
            && request.getAlarm() != AlarmType.CORRUPT;
    return AlarmResponse.newBuilder().addAllAlarms(listsAlarms ? alarms() : List.of()).build();
  }

  private List<AlarmMember> alarms() {
    return cluster.host().isDiskFull()
        ? List.of(
            AlarmMember.newBuilder()
                .setMemberID(cluster.leader())
                .setAlarm(AlarmType.NOSPACE)
                .build())
        : List.of();
  }

  private HashResponse hashAll(MvccAnswer.Read state) {
    return HashResponse.newBuilder().setHeader(store.header(state)).setHash(hash(state)).build();
  }

  private HashKVResponse hashAt(long revision, MvccAnswer.Read state) {
    long newest = state.result().getRevision();
    if (revision > newest) {
      throw EtcdErrors.of(Status.STATUS_FUTURE_REVISION, "");
    }
    if (revision > 0 && revision < newest) {
      throw revision < state.result().getCompactRevision()
          ? EtcdErrors.compacted()
          : EtcdErrors.unsupported("only the newest revision has a hash");
    }
    return HashKVResponse.newBuilder()
        .setHeader(store.header(state))
        .setHash(hash(state))
        .setCompactRevision(state.result().getCompactRevision())
        .build();
  }

  /** Returns the store's hash as 32 bits, but never 0, which the JSON gateway would omit. */
  private static int hash(MvccAnswer.Read state) {
    int hash = Long.hashCode(state.result().getState().getHash());
    return hash == 0 ? 1 : hash;
  }
}
