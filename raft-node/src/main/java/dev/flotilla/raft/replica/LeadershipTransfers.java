package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply.Transfer;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.raft.core.Effect;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Tracks operators' requests to transfer the leadership of one group, or of all groups that this
 * node leads. A request completes when all of its transfers have ended, or at its deadline.
 */
public final class LeadershipTransfers {
  private static final long DEFAULT_TIMEOUT_MILLIS = 5_000;
  private static final long MAX_TIMEOUT_MILLIS = 60_000;
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private static final class Request {
    private final SortedMap<Integer, Transfer> results = new TreeMap<>();
    private final SortedMap<Integer, Replica> pending = new TreeMap<>();
    private final long deadlineNanos;
    private final CompletableFuture<TransferLeadershipReply> future;

    Request(long deadlineNanos, CompletableFuture<TransferLeadershipReply> future) {
      this.deadlineNanos = deadlineNanos;
      this.future = future;
    }

    void complete() {
      future.complete(
          TransferLeadershipReply.newBuilder().addAllTransfers(results.values()).build());
    }
  }

  private final List<Request> requests = new ArrayList<>();

  public void start(
      TransferLeadershipRequest parameters,
      CompletableFuture<TransferLeadershipReply> future,
      SortedMap<Integer, Replica> replicas,
      long nowNanos) {
    long millis =
        parameters.getTimeoutMillis() == 0
            ? DEFAULT_TIMEOUT_MILLIS
            : Math.min(MAX_TIMEOUT_MILLIS, Integer.toUnsignedLong(parameters.getTimeoutMillis()));
    Request request = new Request(nowNanos + millis * NANOS_PER_MILLI, future);
    // Group 0 selects all groups that this node leads.
    if (parameters.getGroup() == 0) {
      for (Replica replica : replicas.values()) {
        if (replica.isLeader()) {
          request.pending.put(replica.group, replica);
        }
      }
    } else {
      Replica replica = replicas.get(parameters.getGroup());
      if (replica == null) {
        recordResult(
            request,
            parameters.getGroup(),
            /* done= */ false,
            0,
            "this node does not host the group");
      } else if (!replica.isLeader()) {
        recordResult(
            request,
            replica.group,
            /* done= */ false,
            replica.leader(),
            "this node does not lead the group");
      } else {
        request.pending.put(replica.group, replica);
      }
    }
    requests.add(request);
    for (Replica replica : List.copyOf(request.pending.values())) {
      replica.transfers.start(
          parameters.getTarget(), ended -> onTransferEnded(request, replica, ended));
    }
    completeFinished(nowNanos);
  }

  private void onTransferEnded(Request request, Replica replica, Effect.TransferEnded ended) {
    if (request.pending.remove(replica.group) != null) {
      boolean done = ended.newLeader() != 0;
      int leader = done ? ended.newLeader() : replica.leader();
      recordResult(request, replica.group, done, leader, ended.reason());
    }
  }

  private static void recordResult(
      Request request, int group, boolean done, int leader, String message) {
    request.results.put(
        group,
        Transfer.newBuilder()
            .setGroup(group)
            .setDone(done)
            .setLeader(leader)
            .setMessage(message)
            .build());
  }

  public void completeFinished(long nowNanos) {
    for (Iterator<Request> all = requests.iterator(); all.hasNext(); ) {
      Request request = all.next();
      if (!request.pending.isEmpty() && nowNanos - request.deadlineNanos < 0) {
        continue;
      }
      failPendingAndComplete(request, "not done in time");
      all.remove();
    }
  }

  public long nextDeadlineNanos() {
    long deadline = Long.MAX_VALUE;
    for (Request request : requests) {
      deadline = Math.min(deadline, request.deadlineNanos);
    }
    return deadline;
  }

  public void close() {
    for (Request request : requests) {
      failPendingAndComplete(request, "the node has stopped");
    }
    requests.clear();
  }

  private static void failPendingAndComplete(Request request, String message) {
    for (Replica replica : request.pending.values()) {
      recordResult(request, replica.group, /* done= */ false, replica.leader(), message);
    }
    request.pending.clear();
    request.complete();
  }
}
