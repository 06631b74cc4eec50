package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConfiguredBalancersTest {
  private static final String FILE =
      """
      cluster: shop
      groups: [{name: g1, nodes: [n1]}]
      nodes: [{name: n1, grpc: "db1:7001"}]
      balancers:
        - {name: b1, http: "db1:8080", redis: "db1:6379", redis-sentinel: "db1:26379"}
        - {name: b2, http: "db2.example.org:8080"}
      balancer: {event-loops: 3}
      """;

  private static ClusterConfig parse(String text, Overrides overrides) {
    return ClusterYaml.parse("shop.yaml", text, Path.of("/data"), overrides);
  }

  private static ClusterConfig.Balancer select(String name, String localHost, String... sets) {
    Overrides overrides = Overrides.of(List.of(sets), Map.of());
    return ConfiguredBalancers.select(
            given -> parse(FILE, given), name, overrides, localHost::equals)
        .config()
        .balancer();
  }

  @Test
  void aBalancerIsChosenByItsArgumentThenItsSettingThenItsMachine() {
    assertThat(select("b2", "db1", "balancer.name=b1").name()).isEqualTo("b2");
    assertThat(select(null, "db1", "balancer.name=b2").masterNames()).isEmpty();
    ClusterConfig.Balancer local = select(null, "db1");
    assertThat(local.advertise()).hasToString("db1:8080");
    assertThat(local.masterNames()).containsExactly("mymaster");
    assertThat(local.eventLoops()).isEqualTo(3);
    assertThatThrownBy(() -> select(null, "db3"))
        .hasMessageContaining("Which of the balancers b1, b2");
    assertThatThrownBy(() -> select("b3", "db1")).hasMessageContaining("lists no balancer b3");
  }

  @Test
  void flagsOverrideAListedBalancerOrDescribeAnother() {
    ClusterConfig.Balancer listed =
        select("b1", "", "balancer.http=db1:9090", "balancer.redis-sentinel=");
    assertThat(listed.advertise()).hasToString("db1:9090");
    assertThat(listed.addresses().ports()).containsOnlyKeys("http", "redis");
    assertThat(select(null, "db1", "balancer.redis-sentinel=db1:5000").redisSentinel().advertise())
        .hasToString("db1:5000");
    assertThat(select("b3", "db1", "balancer.http=db3:8080").addresses().ports())
        .containsOnlyKeys("http");
  }

  @Test
  void theListSurvivesWritingAndItsHostsAreAccepted() {
    ClusterConfig config = parse(FILE, Overrides.none());
    assertThat(parse(ClusterYaml.write(config), Overrides.none())).isEqualTo(config);
    assertThat(ConfiguredBalancers.all(config)).hasSize(2);
    assertThat(config.hostNames()).contains("db2.example.org");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "name: b2 | name: b1 | b1 is used twice",
        "db2.example.org:8080 | db1:6379 | is also the address of balancers.b1.redis",
        "db1:6379 | 0.0.0.0:6379 | others cannot dial",
        "redis: | redis-stale: | set balancers.b1.redis too",
        "redis: | etcd: | no group of the kind mvcc",
        "event-loops: 3 | sentinel-masters: [a b] | without spaces"
      })
  void mistakesAreNamed(String right, String wrong, String problem) {
    assertThatThrownBy(() -> parse(FILE.replace(right, wrong), Overrides.none()))
        .hasMessageContaining(problem);
  }

  @Test
  void aLeftoverPortBesideTheListAddsNoBalancerAtTheDefaultAddress() {
    ClusterConfig config =
        parse(FILE.replace("event-loops: 3", "redis: \"db9:6379\""), Overrides.none());
    assertThat(ConfiguredBalancers.all(config)).isEqualTo(config.balancers());
  }
}
