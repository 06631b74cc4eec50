package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a typo in a variable's or a file's name turns no protection off. */
final class MisspeltSettingsTest {
  private static ClusterConfig read(Overrides overrides) {
    Path directory = Path.of("/d");
    String text = ClusterYaml.write(new LocalLayout(8_080, 1, 1).config("c", directory));
    return ClusterYaml.parse("flotilla.yaml", text, directory, overrides);
  }

  private static void startWith(String variable, String value) {
    read(Overrides.of(List.of(), Map.of(variable, value)).forServer());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "FLOTILLA_BALANCER_ACESS",
        "FLOTILLA_BALANCER_ACCESS_FILE",
        "FLOTILLA_BALANCER_USERS",
        "FLOTILLA_BALANCER_PORT",
        "FLOTILLA_BALACER_ACCESS",
        "FLOTILLA_BALANCER.ACCESS",
        "FLOTILA_BALANCER_ACCESS",
        "flotilla_balancer_access",
        "FLOTILLA_ACCESS",
        "FLOTILLA_TLS_DIR",
        "FLOTILLA_DATADIR",
        "FLOTILLA_NODES_N7_GRPC"
      })
  void aServerRefusesAMisspeltVariable(String variable) {
    assertThatThrownBy(() -> startWith(variable, "hunter2"))
        .hasMessageStartingWith("environment variable " + variable + ": there is no such setting")
        .hasMessageNotContaining("hunter2");
  }

  @ParameterizedTest
  @CsvSource({
    "FLOTILLA_BALANCER_SERVICE_HOST, 10.0.0.1",
    "FLOTILLA_BALANCER_SERVICE_PORT, 8080",
    "FLOTILLA_BALANCER_SERVICE_PORT_HTTP, 8080",
    "FLOTILLA_BALANCER_PORT, tcp://10.0.0.1:8080",
    "FLOTILLA_BALANCER_PORT_8080_TCP, tcp://10.0.0.1:8080",
    "FLOTILLA_BALANCER_PORT_8080_TCP_PROTO, tcp",
    "FLOTILLA_NODES_PORT_7001_TCP_ADDR, 10.0.0.1",
    "FLOTILLA_BALANCER, http://127.0.0.1:8080",
    "FLOTILLA_NODE_ZONE, b",
    "FLOTILLA_FENCING_TOKEN, 7",
    "FLOTILLA_CALLER_COUNT, 7",
    "FLOTILLA_ETCD_PORT, 2379",
    "FLOTILLA_REDIS_STALE_PORT, 6380",
    "FLOTILLA_CLUSTER_ID, c",
    "FLOTILLA_VERSION, 0.8.0",
    "FLOTILLA_HOME, /opt/flotilla",
    "FLOTILLA_URL, http://127.0.0.1:8080"
  })
  void variablesOfKubernetesAndOfOtherProgramsStopNoServer(String variable, String value) {
    assertThatCode(() -> startWith(variable, value)).doesNotThrowAnyException();
  }

  @Test
  void aRevocationListThatIsNamedMustExist() {
    ClusterConfig config = read(Overrides.of(List.of("tls.crl=revokd.crl"), Map.of()));

    assertThatThrownBy(() -> ProcessCredentials.load(config, "n1"))
        .hasMessageContainingAll("tls.crl", "revokd.crl");
  }

  @Test
  void aPasswordInAUrlIsRefusedAndNotRepeated() {
    for (String scheme : List.of("http", "https")) {
      List<String> flags =
          List.of(
              "balancer.jwt.issuer=i",
              "balancer.jwt.audience=a",
              "balancer.jwt.keys=" + scheme + "://ann:hunter2@127.0.0.1/keys");
      assertThatThrownBy(() -> read(Overrides.of(flags, Map.of())))
          .hasMessageContaining("balancer.jwt.keys")
          .hasMessageNotContaining("hunter2");
    }
  }
}
