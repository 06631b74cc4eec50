package dev.flotilla.bench.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.fake.FakeHttpServer;
import dev.flotilla.bench.protocol.EtcdJsonProtocol;
import dev.flotilla.bench.protocol.HttpAnswer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** etcd's JSON gateway, and how its leader is found. */
@Timeout(value = 30, unit = TimeUnit.SECONDS)
final class EtcdDriversTest {

  private static final String HEADER =
      "{\"header\":{\"cluster_id\":\"14841639068965178418\",\"revision\":\"12\"}";
  private static final LoadOperation SET = new LoadOperation.Set(bytes("foo"), bytes("bar"));
  private static final LoadOperation GET = new LoadOperation.Get(bytes("foo"), bytes("bar"), 3);

  private final EtcdJsonProtocol gateway = new EtcdJsonProtocol("db:2379");

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private String code(LoadOperation operation, int status, String body) {
    CheckedAnswer checked =
        gateway.check(operation, new HttpAnswer(status, _ -> null, bytes(body)));
    return checked.failure() == null ? "" : checked.failure().code();
  }

  @Test
  void keysAndValuesTravelInBase64() {
    assertThat(sent(SET))
        .startsWith("POST /v3/kv/put HTTP/1.1")
        .contains("\"key\":\"Zm9v\"")
        .contains("\"value\":\"YmFy\"");
    assertThat(sent(GET))
        .startsWith("POST /v3/kv/range HTTP/1.1")
        .endsWith("\r\n\r\n{\"key\":\"Zm9v\"}");
  }

  private String sent(LoadOperation operation) {
    ByteBuf out = Unpooled.buffer();
    gateway.encode(operation, out);
    return out.toString(UTF_8);
  }

  @Test
  void answersAreChecked() {
    String found = HEADER + ",\"kvs\":[{\"key\":\"Zm9v\",\"value\":\"YmFy\"}],\"count\":\"1\"}";
    assertThat(code(SET, 200, HEADER + "}")).isEmpty();
    assertThat(code(SET, 200, "{}")).isEqualTo("MISMATCH");
    assertThat(code(GET, 200, found)).isEmpty();
    assertThat(code(GET, 200, found.replace("YmFy", "YmF6"))).isEqualTo("MISMATCH");
    assertThat(code(GET, 200, found.replace("YmFy", "Y*Fy"))).isEqualTo("MISMATCH");
    assertThat(code(GET, 200, HEADER + "}")).isEqualTo("MISMATCH");
    assertThat(code(GET, 503, "{\"error\":\"etcdserver: request timed out\"}"))
        .isEqualTo("HTTP_503");
  }

  @Test
  void theMemberThatCallsItselfLeaderIsTheLeader() throws IOException {
    try (FakeHttpServer follower = member("11", "22");
        FakeHttpServer leader = member("22", "22")) {
      assertThat(EtcdDrivers.leader(List.of(address(follower), address(leader))))
          .isEqualTo(address(leader));
      assertThatThrownBy(() -> EtcdDrivers.leader(List.of(address(follower))))
          .hasMessageContaining("leads");
    }
  }

  private static String address(FakeHttpServer server) {
    return "127.0.0.1:" + server.address().getPort();
  }

  private static FakeHttpServer member(String id, String leader) throws IOException {
    return new FakeHttpServer(_ ->
        FakeHttpServer.answer(
            200, "", "{\"header\":{\"member_id\":\"" + id + "\"},\"leader\":\"" + leader + "\"}"));
  }
}
