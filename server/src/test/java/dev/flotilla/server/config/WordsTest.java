package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.text.DidYouMean;
import java.util.List;
import org.junit.jupiter.api.Test;

class WordsTest {
  @Test
  void aGuessIsMadeOnlyForACloseWord() {
    assertThat(DidYouMean.closestMatch("hartbeat", List.of("heartbeat", "limits")))
        .contains("heartbeat");
    assertThat(DidYouMean.closestMatch("ndoes", List.of("nodes", "groups"))).contains("nodes");
    assertThat(DidYouMean.closestMatch("zebra", List.of("heartbeat", "limits"))).isEmpty();
  }

  @Test
  void addressesMayBeIpv6InBrackets() {
    assertThat(HostPort.parse("[::1]:80")).contains(new HostPort("::1", 80));
    assertThat(HostPort.parse("[::1]:80").orElseThrow()).hasToString("[::1]:80");
    assertThat(HostPort.parse("::1:80")).isEmpty();
    assertThat(HostPort.parse("host")).isEmpty();
    assertThat(HostPort.parse("host:0")).isEmpty();
    assertThat(HostPort.parse("host:70000")).isEmpty();
  }
}
