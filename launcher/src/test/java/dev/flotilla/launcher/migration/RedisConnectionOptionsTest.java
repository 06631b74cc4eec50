package dev.flotilla.launcher.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisTls;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a live copy says when it cannot connect. */
final class RedisConnectionOptionsTest {
  @ParameterizedTest
  @ValueSource(strings = {"redis", "rediss"})
  void anUnknownHostIsNotBlamedOnTls(String scheme) {
    // A malformed IPv6 literal is an unknown host for which Java asks no name server.
    RedisAddress address = RedisAddress.parse("--redis", scheme + "://[:::]");

    assertThatThrownBy(() -> new RedisLink(address, RedisTls.DEFAULT, 1).close())
        .isInstanceOfSatisfying(
            OutageException.class,
            e -> {
              var failure = new RedisConnectionOptions().toCommandFailure(e, _ -> "");
              assertThat(failure.text()).contains("unknown host");
              assertThat(failure.advice()).contains("host name").doesNotContain("TLS");
            });
  }
}
