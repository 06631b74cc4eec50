package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.Event;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Watches one key, and resumes on each new connection. It must see every version of the key once
 * and in order, unless a compaction has overtaken it.
 */
final class EtcdWatcher implements SoakWorkload<EtcdConnection> {
  private static final long UNKNOWN = 0;

  private final ByteString key;
  private @Nullable EtcdConnection watchedOn;
  private @Nullable BlockingClientCall<WatchRequest, WatchResponse> call;
  private long nextRevision = UNKNOWN;
  private long nextVersion = UNKNOWN;

  EtcdWatcher(String key) {
    this.key = ByteString.copyFromUtf8(key);
  }

  /** Waits for at least one event. */
  @Override
  public void step(EtcdConnection etcd)
      throws IOException, StatusException, InterruptedException, TimeoutException {
    if (call == null || !etcd.equals(watchedOn)) {
      call = WatchGrpc.newBlockingV2Stub(etcd.channel()).watch();
      watchedOn = etcd;
      call.write(create());
    }
    WatchResponse response;
    do {
      response = call.read(EtcdConnection.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      if (response != null && response.getCompactRevision() != 0) {
        assertThat(response.getCompactRevision()).isGreaterThan(nextRevision);
        nextRevision = response.getCompactRevision();
        nextVersion = UNKNOWN;
        call.write(create());
      } else if (response == null || response.getCanceled()) {
        throw new IOException("the watch has ended: " + response);
      }
    } while (response.getEventsCount() == 0);
    response.getEventsList().forEach(this::check);
  }

  private WatchRequest create() {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder().setKey(key).setStartRevision(nextRevision))
        .build();
  }

  private void check(Event event) {
    long expected = nextVersion;
    nextVersion = event.getKv().getVersion() + 1;
    nextRevision = event.getKv().getModRevision() + 1;
    if (expected != UNKNOWN) {
      assertThat(event.getKv().getVersion()).as("the version of %s", event).isEqualTo(expected);
    }
  }
}
