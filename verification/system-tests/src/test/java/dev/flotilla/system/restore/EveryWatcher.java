package dev.flotilla.system.restore;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.client.Watch;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Watches the keys under {@link #PREFIX} in four ways: sharded keys through the Java client and
 * HTTP, and the etcd keyspace through the Java client and the etcd API. Each watcher records the
 * keys that it sees. When notified of missed changes, it records {@link #TOLD} and stops.
 */
final class EveryWatcher implements AutoCloseable {
  static final String PREFIX = "watched/";
  static final String TOLD = "told";

  private final Map<String, List<String>> seen = new TreeMap<>();
  private final List<Thread> threads = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private final ManagedChannel etcd;

  /** Starts all watchers at the current position. */
  EveryWatcher(FlotillaClient client, int httpPort, int etcdPort) {
    // The cluster is down during a restore, however long that takes.
    ShardedWatch sharded = client.watch(PREFIX).maxLag(Duration.ofHours(1));
    Watch keyspace = client.keyspace().watch(PREFIX).maxLag(Duration.ofHours(1));
    String position = sharded.position();
    long revision = keyspace.revision();
    etcd = ManagedChannelBuilder.forAddress("127.0.0.1", etcdPort).usePlaintext().build();
    Duration wait = Duration.ofSeconds(1);
    start("sharded", keys -> () -> followClient(() -> sharded.next(wait), keys));
    start("keyspace", keys -> () -> followClient(() -> keyspace.next(wait), keys));
    start("http", keys -> () -> followStream(httpPort, position, keys));
    start("etcd", keys -> () -> followEtcd(revision, keys));
  }

  private interface Follower {
    Callable<String> into(List<String> keys);
  }

  private void start(String name, Follower follower) {
    List<String> keys = new CopyOnWriteArrayList<>();
    seen.put(name, keys);
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try {
                keys.add(follower.into(keys).call());
              } catch (Exception e) {
                keys.add(e.toString());
              }
            }));
  }

  private static String followClient(Supplier<List<Change>> next, List<String> keys) {
    try {
      while (true) {
        next.get().forEach(change -> keys.add(change.key()));
      }
    } catch (NotAppliedException e) {
      return e.reason() == Outcome.Reason.INVALID ? TOLD : e.toString();
    }
  }

  private String followStream(int port, String position, List<String> keys) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + port + "/v1/kv:watch?prefix=" + PREFIX);
    HttpRequest request = HttpRequest.newBuilder(uri).header("Last-Event-ID", position).build();
    try (Stream<String> body = http.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      for (Iterator<String> lines = body.iterator(); lines.hasNext(); ) {
        String line = lines.next();
        if (line.equals("event: missed")) {
          return TOLD;
        }
        if (line.contains("\"key\":")) {
          keys.add(line.replaceFirst(".*\"key\":\"([^\"]*)\".*", "$1"));
        }
      }
    }
    return "the stream ended";
  }

  private String followEtcd(long first, List<String> keys) throws Exception {
    ByteString prefix = ByteString.copyFromUtf8(PREFIX);
    BlockingClientCall<WatchRequest, WatchResponse> call =
        WatchGrpc.newBlockingV2Stub(etcd).withWaitForReady().watch();
    call.write(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(prefix)
                    .setRangeEnd(KeyInterval.afterPrefix(prefix))
                    .setStartRevision(first))
            .build());
    for (WatchResponse response = call.read(); response != null; response = call.read()) {
      if (response.getCanceled()) {
        return response.getCompactRevision() > first ? TOLD : response.toString();
      }
      response.getEventsList().forEach(event -> keys.add(event.getKv().getKey().toStringUtf8()));
    }
    return "the stream ended";
  }

  /** Waits until each watcher has recorded exactly these entries. */
  void expect(String... notes) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(() ->
            assertThat(seen).allSatisfy((_, keys) -> assertThat(keys).containsExactly(notes)));
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    http.shutdownNow();
    etcd.shutdownNow();
  }
}
