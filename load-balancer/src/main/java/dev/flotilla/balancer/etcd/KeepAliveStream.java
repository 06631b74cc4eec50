package dev.flotilla.balancer.etcd;

import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;

/**
 * One client's stream of renewals, often of all its leases. Everything happens on the loop, and
 * answers have the order of the requests.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest>, OpenCalls.OpenCall {
  private final LeaseRenewals renewals;
  private final OpenCalls calls;
  private final Executor loop;
  private final EtcdCall call;
  private final ServerCallStreamObserver<LeaseKeepAliveResponse> client;
  private int unanswered;

  /** Requests that the client may send once it has read more answers. */
  private int withheld;

  private boolean halfClosed;
  private boolean ended;

  KeepAliveStream(
      LeaseRenewals renewals,
      OpenCalls calls,
      Executor loop,
      EtcdCall call,
      ServerCallStreamObserver<LeaseKeepAliveResponse> client) {
    this.renewals = renewals;
    this.calls = calls;
    this.loop = loop;
    this.call = call;
    this.client = client;
    client.setOnReadyHandler(() -> loop.execute(this::allowWithheld));
    client.setOnCancelHandler(() -> loop.execute(this::end));
    client.disableAutoRequest();
    client.request(EtcdLimits.MAX_STREAM_RENEWALS);
    loop.execute(() -> calls.add(this));
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    long lease = request.getID();
    loop.execute(() -> {
      if (!ended && !call.isUser()) {
        fail(EtcdErrors.invalidToken().getStatus());
      } else if (!ended) {
        unanswered++;
        renewals
            .renew(lease)
            .whenComplete((answer, error) -> {
              if (error != null) {
                fail(EtcdErrors.statusOf(error));
              } else if (!ended) {
                answer(answer);
              }
            });
      }
    });
  }

  private void answer(LeaseKeepAliveResponse answer) {
    client.onNext(answer);
    unanswered--;
    withheld++;
    if (client.isReady()) {
      allowWithheld();
    }
    completeIfDone();
  }

  private void allowWithheld() {
    if (withheld > 0) {
      client.request(withheld);
      withheld = 0;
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

  /** A renewal fails by itself when there is no leader. */
  @Override
  public boolean needsLeader() {
    return false;
  }

  /** Clients connect again after this code only, and then go on renewing. */
  @Override
  public void fail(Status reason) {
    if (!ended) {
      end();
      client.onError(
          Status.UNAVAILABLE.withDescription(reason.getDescription()).asRuntimeException());
    }
  }

  private void end() {
    ended = true;
    calls.remove(this);
  }
}
