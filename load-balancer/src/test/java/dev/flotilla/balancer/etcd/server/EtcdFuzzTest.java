package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.etcd.EtcdServices;
import dev.flotilla.balancer.etcd.FakeHostCluster;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.http.Routes;
import dev.flotilla.balancer.http.TestConnection;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Network;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.testing.Fuzzer;
import io.grpc.SynchronizationContext;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes the etcd JSON gateway over an in-memory connection, against a keyspace with one key and
 * one lease. An input is a path, a newline and the request body.
 */
@Tag("slow")
final class EtcdFuzzTest {
  private static final String LEASE = "/v3/lease/grant\n{\"ID\":7,\"TTL\":30}";
  private static final String KEY = "/v3/kv/put\n{\"key\":\"YQ==\",\"value\":\"MQ==\",\"lease\":7}";

  private final Network network = new Network(1);
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final AdmissionControl gate = TestGates.open(new NoGroups(), TestGates.LIMITS, meters);

  @AfterEach
  void close() {
    network.close();
  }

  @Test
  void everyRequestIsServedOrRefused() {
    Fuzzer.of("etcd json")
        .inputs(500)
        .examples(
            LEASE,
            KEY,
            "/v3/kv/put\n{\"key\":\"YQ==\",\"ignore_value\":true,\"prev_kv\":true}",
            "/v3/kv/range\n{\"key\":\"YQ==\",\"range_end\":\"AA==\",\"limit\":\"2\",\"revision\":2,"
                + "\"sort_order\":\"DESCEND\",\"sort_target\":\"MOD\",\"keys_only\":true}",
            "/v3/kv/deleterange\n{\"key\":\"AA==\",\"range_end\":\"AA==\",\"prev_kv\":true}",
            "/v3/kv/txn\n{\"compare\":[{\"key\":\"YQ==\",\"target\":\"VERSION\",\"result\":\"EQUAL\","
                + "\"version\":1}],\"success\":[{\"request_put\":{\"key\":\"Yg==\"}}],"
                + "\"failure\":[{\"request_txn\":{\"success\":[{\"request_range\":{\"key\":\"YQ==\"}}]}}]}",
            "/v3/kv/compaction\n{\"revision\":2,\"physical\":true}",
            "/v3/watch\n{\"create_request\":{\"key\":\"YQ==\",\"start_revision\":1,\"watch_id\":3,"
                + "\"filters\":[\"NODELETE\"]}}{\"progress_request\":{}}{\"cancel_request\":{\"watch_id\":3}}",
            "/v3/lease/keepalive\n{\"ID\":7}{\"ID\":\"404\"}",
            "/v3/lease/timetolive\n{\"ID\":7,\"keys\":true}",
            "/v3/lease/revoke\n{\"ID\":7}",
            "/v3/lock/lock\n{\"name\":\"TA==\",\"lease\":7}",
            "/v3/lock/unlock\n{\"key\":\"TC83\"}",
            "/v3/election/campaign\n{\"name\":\"RQ==\",\"lease\":7,\"value\":\"YQ==\"}",
            "/v3/election/observe\n{\"name\":\"RQ==\"}",
            "/v3/election/proclaim\n{\"leader\":{\"name\":\"RQ==\",\"key\":\"RS83\",\"rev\":3,"
                + "\"lease\":7},\"value\":\"Yg==\"}",
            "/v3/maintenance/status\n{}",
            "/v3/cluster/member/list\n")
        .run(this::exchange);
  }

  private void exchange(byte[] input) {
    LocalKeyspace keyspace = new LocalKeyspace();
    SynchronizationContext loop =
        new SynchronizationContext((thread, error) -> {
          throw new AssertionError(error);
        });
    // Timers never fire, so a blocked request waits until its client disconnects.
    RouterEnvironment still =
        new RouterEnvironment(() -> 0, (_, _) -> () -> {}, new SplittableRandom(1));
    try (keyspace;
        EtcdServices services =
            new EtcdServices(
                keyspace,
                LocalKeyspace.GROUP,
                "test",
                "http://x",
                new FakeHostCluster(),
                gate.access(),
                still,
                loop,
                network,
                new MemoryPool(MemoryPlan.SMALLEST))) {
      Routes routes = new Routes(JsonGateway.routes(services.definitions()), JsonErrors::of);
      try (TestConnection connection = new TestConnection(routes, gate)) {
        connection.send(request(LEASE));
        connection.send(request(KEY));
        assertThat(connection.received()).contains("\"TTL\":\"30\"", "\"revision\":\"2\"");
        connection.send(request(new String(input, StandardCharsets.ISO_8859_1)));
        assertThat(connection.received()).doesNotContain("\"code\":13", "\"grpc_code\":13");
      }
    }
    assertThat(gate.memoryBytes()).isZero();
    assertThat(meters.get("flotilla_balancer_in_flight").gauge().value()).isZero();
    assertThat(meters.get("flotilla_balancer_waiting").gauge().value()).isZero();
  }

  private static byte[] request(String input) {
    int line = input.indexOf('\n');
    String path = line < 0 ? input : input.substring(0, line);
    String body = input.substring(line + 1);
    return ("POST "
            + path
            + " HTTP/1.1\r\nHost: x\r\nContent-Length: "
            + body.length()
            + "\r\n\r\n"
            + body)
        .getBytes(StandardCharsets.ISO_8859_1);
  }
}
