package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessRules;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an empty value never widens access or turns a protection off. */
final class EmptyValuesTest {
  private static final String USER =
      """
      # A ship: \uD83D\uDEA2\r
      users:
        - name: ann
          roles: [shop]
          tokens: ["sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"]
      roles:
        - name: shop
      """;

  private static final String CLUSTER =
      """
      cluster: c
      groups: [{name: g1, nodes: [n1]}]
      nodes: [{name: n1, grpc: "127.0.0.1:7001"}]
      balancer:
      """;

  private static boolean readsPayroll(String role) {
    AccessRules rules = AccessFileVersion.parse(Path.of("a.yaml"), USER + role.indent(4)).rules();
    return rules
        .permissions(rules.identify("test").orElseThrow())
        .mayRead(ByteString.copyFromUtf8("payroll/bob"));
  }

  private static ClusterConfig cluster(String more, Overrides overrides) {
    return ClusterYaml.parse("c.yaml", CLUSTER + more, Path.of("/d"), overrides);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "# archive/", "null", "!archive/", "&archive", "|", ">-", "!!str"})
  void aListItemWithoutAValueIsRefusedWithItsLine(String item) {
    assertThatThrownBy(() -> readsPayroll("read:\n  - shop/\n  - " + item))
        .hasMessageStartingWith("a.yaml:10: ");
  }

  @Test
  void onlyEmptyQuotesGrantAllKeys() {
    assertThat(readsPayroll("read: [\"\"]")).isTrue();
    assertThat(readsPayroll("read:\n  - ''")).isTrue();
    assertThat(readsPayroll("read:\n  # - archive/")).isFalse();
    assertThat(readsPayroll("read: []")).isFalse();
    assertThat(readsPayroll("read: \"\"")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"deny-mass-deletion:", "deny-mass-deletion: ''", "deny-mass-deletion: null"})
  void anEmptyRestrictionIsRefused(String line) {
    assertThatThrownBy(() -> readsPayroll(line))
        .hasMessageStartingWith("a.yaml:8: roles.shop.deny-mass-deletion: the value is missing");
  }

  @Test
  void theHashOfAnEmptyTokenIsRefused() {
    String file =
        USER.replaceFirst(
            "[0-9a-f]{64}", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    assertThatThrownBy(() -> AccessFileVersion.parse(Path.of("a.yaml"), file))
        .hasMessageContaining("users.ann.tokens: this is the hash of an empty token");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"access:", "access: \"\"", "audit:", "audit-required: # true", "proxies: ['']"})
  void anEmptySettingIsRefusedWithItsLine(String line) {
    assertThatThrownBy(() -> cluster("  " + line, Overrides.none()))
        .hasMessageStartingWith("c.yaml:5: balancer.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "balancer.access",
        "balancer.audit",
        "tls",
        "tls.directory",
        "tls.crl",
        "data-dir"
      })
  void anEmptyFlagOrVariableDoesNotUndoTheFile(String path) {
    String file = "  access: a.yaml\ntls: certificates\n";
    String variable = Overrides.variableName(path);
    assertThatThrownBy(() -> cluster(file, Overrides.of(List.of(path + "="), Map.of())))
        .hasMessageStartingWith("--set " + path + ": " + path + ": the value is missing");
    assertThatThrownBy(() -> cluster(file, Overrides.of(List.of(), Map.of(variable, " "))))
        .hasMessageStartingWith("environment variable " + variable);
  }

  @Test
  void anEmptyFlagDoesNotDropASection() {
    Overrides flag = Overrides.of(List.of("balancer="), Map.of());
    assertThatThrownBy(() -> cluster("  access: a.yaml", flag))
        .hasMessageStartingWith("--set balancer: ");
  }

  @Test
  void anEmptyPortListOrSectionHoldsNothing() {
    Overrides noProxies = Overrides.of(List.of("balancer.proxies="), Map.of());
    ClusterConfig config =
        cluster("  redis:\n  host-names:\n  proxies: [10.0.0.1]\n  jwt:\ntimings:\n", noProxies);
    assertThat(config.balancer()).isEqualTo(cluster("", Overrides.none()).balancer());
  }
}
