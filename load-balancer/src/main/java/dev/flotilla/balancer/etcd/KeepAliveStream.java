package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Serves one client's {@code LeaseKeepAlive} stream. Responses are sent in request order. State is
 * confined to the event loop.
 */
final class KeepAliveStream extends OpenCall<LeaseKeepAliveResponse>
    implements StreamObserver<LeaseKeepAliveRequest> {
  /** Maximum number of unanswered renewals per stream. */
  private static final int MAX_STREAM_RENEWALS = 1_000;

  /** The most leases whose ownership check is cached. Checking any other lease costs a read. */
  private static final int MAX_CACHED_LEASES = 1_000;

  private final LeaseRenewals renewals;
  private final Deque<Long> waiting = new ArrayDeque<>();
  private final SequencedSet<Long> ownedLeases = new LinkedHashSet<>();

  /** Whether the owner of a lease is being read. */
  private boolean checkingOwner;

  private int unanswered;

  /** Flow-control credits held back until the client reads more responses. */
  private int withheldCredits;

  private boolean halfClosed;

  KeepAliveStream(
      LeaseRenewals renewals, OpenCalls calls, StreamObserver<LeaseKeepAliveResponse> observer) {
    super(calls, EtcdCall.current(), observer);
    this.renewals = renewals;
    client.setOnReadyHandler(() -> loop.execute(this::releaseCredits));
    client.disableAutoRequest();
    client.request(MAX_STREAM_RENEWALS);
    loop.execute(() -> calls.add(this));
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    long lease = request.getID();
    loop.execute(() -> {
      if (!ended && !call.permit().permissions().includes(Privilege.USER)) {
        fail(EtcdErrors.invalidToken().getStatus());
      } else if (!ended) {
        unanswered++;
        waiting.add(lease);
        renewWaiting();
      }
    });
  }

  /**
   * Starts the queued renewals in order. Another user's lease is reported as nonexistent, so that
   * the stream's other renewals can continue.
   */
  private void renewWaiting() {
    while (!checkingOwner && !ended && !waiting.isEmpty()) {
      long lease = waiting.remove();
      if (store.leasePermissions(call).mayUseAll() || ownedLeases.contains(lease)) {
        renew(lease, /* permitted= */ true);
      } else {
        checkingOwner = true;
        loop.whenDone(
            store.leasePermissions(call).isOwnedByCaller(lease),
            (isOwner, error) -> onOwnerChecked(lease, isOwner, error));
      }
    }
  }

  private void onOwnerChecked(long lease, @Nullable Boolean isOwner, @Nullable Throwable error) {
    checkingOwner = false;
    if (error != null) {
      fail(EtcdErrors.statusOf(error));
      return;
    }
    boolean permitted = Objects.requireNonNull(isOwner);
    if (permitted && ownedLeases.add(lease) && ownedLeases.size() > MAX_CACHED_LEASES) {
      ownedLeases.removeFirst();
    }
    renew(lease, permitted);
    renewWaiting();
  }

  private void renew(long lease, boolean permitted) {
    // A forbidden lease is replaced by id 0, which never exists. Responding to it directly instead
    // could overtake the responses to earlier renewals.
    var _ =
        renewals
            .renew(permitted ? lease : 0)
            .whenComplete((answer, error) -> {
              if (error != null) {
                fail(EtcdErrors.statusOf(error));
              } else if (!ended) {
                respond(answer.toBuilder().setID(lease).build());
              }
            });
  }

  /** Ends the stream if the client's login is no longer valid. Called once per second. */
  @Override
  void tick(long nowNanos) {
    if (!call.permit().permissions().includes(Privilege.USER)) {
      fail(EtcdErrors.invalidToken().getStatus());
    }
  }

  private void respond(LeaseKeepAliveResponse answer) {
    client.onNext(answer);
    unanswered--;
    withheldCredits++;
    if (client.isReady()) {
      releaseCredits();
    }
    completeIfDone();
  }

  private void releaseCredits() {
    if (withheldCredits > 0) {
      client.request(withheldCredits);
      withheldCredits = 0;
    }
  }

  @Override
  public void onCompleted() {
    loop.execute(() -> {
      halfClosed = true;
      completeIfDone();
    });
  }

  private void completeIfDone() {
    if (halfClosed && unanswered == 0 && !ended) {
      end();
      client.onCompleted();
    }
  }

  @Override
  public void onError(Throwable error) {
    loop.execute(this::end);
  }

  /** Returns false, because without a leader each renewal fails anyway. */
  @Override
  boolean needsLeader() {
    return false;
  }

  /** Always uses UNAVAILABLE, the only code on which clients reconnect and keep renewing. */
  @Override
  void fail(Status reason) {
    super.fail(Status.UNAVAILABLE.withDescription(reason.getDescription()));
  }
}
