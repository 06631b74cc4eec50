package dev.flotilla.balancer.etcd.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.http.Routes;
import dev.flotilla.balancer.http.TestConnection;
import dev.flotilla.memory.Account;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;

final class GatewayMemoryTest {
  @Test
  void aBodyWaitsForMemoryNoLongerThanItsGrpcTimeout() {
    AdmissionControl gate =
        TestGates.open(new NoGroups(), TestGates.LIMITS, new SimpleMeterRegistry());
    gate.memory().open(Account.REQUESTS).resize(gate.memory().freeBytes(Account.REQUESTS));
    Routes routes =
        new Routes(JsonGateway.routes(List.of(new KVGrpc.KVImplBase() {}.bindService())));
    try (TestConnection client = new TestConnection(routes, gate)) {
      String headers = "Host: x\r\nGrpc-Timeout: 2S\r\nContent-Length: 100000\r\n\r\n";
      client.send(("POST /v3/kv/put HTTP/1.1\r\n" + headers).getBytes(US_ASCII));
      client.send(new byte[100_000]);
      client.pass(1);
      assertThat(client.received()).isEmpty();

      client.pass(1);

      assertThat(client.received()).startsWith("HTTP/1.1 429");
    }
  }
}
