package dev.flotilla.balancer.etcd;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Batches the etcd lease renewals of all clients. One Raft command is in flight at a time, and the
 * next contains the renewals queued meanwhile. This keeps the number of log entries small.
 */
final class LeaseRenewals {
  /** Attempts per command while the group is overloaded, 50 ms apart. */
  private static final int MAX_ATTEMPTS = 20;

  /** Maximum number of leases per command. */
  private static final int MAX_RENEWALS = 10_000;

  private record Renewal(long lease, CompletableFuture<LeaseKeepAliveResponse> answer) {}

  private final EtcdStore store;
  private final TaskLoop loop;
  private final Deque<Renewal> waiting = new ArrayDeque<>();
  private boolean inFlight;
  private int attempts;

  LeaseRenewals(EtcdStore store, TaskLoop loop) {
    this.store = store;
    this.loop = loop;
  }

  /** Queues a renewal. Must be called on the event loop, where the futures complete in order. */
  CompletableFuture<LeaseKeepAliveResponse> renew(long lease) {
    Renewal renewal = new Renewal(lease, new CompletableFuture<>());
    waiting.add(renewal);
    send();
    return renewal.answer;
  }

  private void send() {
    if (inFlight || waiting.isEmpty()) {
      return;
    }
    inFlight = true;
    List<Renewal> batch = new ArrayList<>();
    RenewLeases.Builder renew = RenewLeases.newBuilder();
    while (!waiting.isEmpty() && batch.size() < MAX_RENEWALS) {
      Renewal next = waiting.remove();
      batch.add(next);
      renew.addIds(next.lease);
    }
    loop.whenDone(
        execute(renew.build()),
        (answer, error) -> {
          if (error != null && isOverloaded(error) && ++attempts < MAX_ATTEMPTS) {
            // Retries after a short pause, because an error would end the clients' keep-alive
            // streams and all clients would reconnect simultaneously.
            batch.reversed().forEach(waiting::addFirst);
            loop.retry(this::sendNext);
            return;
          }
          attempts = 0;
          completeBatch(batch, answer, error);
          sendNext();
        });
  }

  /** Sends the command. Never throws, because the renewals of all clients await the future. */
  private CompletableFuture<MvccAnswer.Executed> execute(RenewLeases renew) {
    Command command = Command.newBuilder().setRenewLeases(renew).build();
    return CompletableFuture.completedFuture(command)
        .thenCompose(it -> store.execute(it, CallOptions.DEFAULT))
        .thenApply(answer -> {
          if (answer.result().getTtlSecondsCount() != renew.getIdsCount()) {
            throw new IllegalStateException("the answer does not have every lease");
          }
          return answer;
        });
  }

  private void sendNext() {
    inFlight = false;
    send();
  }

  private static boolean isOverloaded(Throwable error) {
    return EtcdErrors.statusOf(error).getCode() == Status.Code.RESOURCE_EXHAUSTED;
  }

  private void completeBatch(
      List<Renewal> batch, MvccAnswer.@Nullable Executed answer, @Nullable Throwable error) {
    for (int i = 0; i < batch.size(); i++) {
      Renewal renewal = batch.get(i);
      if (answer == null) {
        renewal.answer.completeExceptionally(error == null ? EtcdErrors.timedOut() : error);
      } else {
        renewal.answer.complete(
            LeaseKeepAliveResponse.newBuilder()
                .setHeader(store.header(answer))
                .setID(renewal.lease)
                .setTTL(answer.result().getTtlSeconds(i))
                .build());
      }
    }
  }
}
