package dev.flotilla.transfer.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.transfer.TransferException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RedisAddressTest {
  private static RedisAddress parse(String url) {
    return RedisAddress.parse("--redis", url);
  }

  @Test
  void aUrlHasTheFormsThatLibrariesTake() {
    assertThat(parse("redis://my_cache"))
        .isEqualTo(new RedisAddress(false, "my_cache", 6379, "", null, null));
    assertThat(parse("rediss://ann:a+b%2F:@c@[::1]:7000/3"))
        .isEqualTo(new RedisAddress(true, "[::1]", 7000, "ann", "a+b/:@c", 3))
        .hasToString("rediss://[::1]:7000");
    assertThat(parse("redis://secret@host/")).isEqualTo(parse("redis://:secret@host"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://:secret@host",
        "redis://:secret@host:70000",
        "redis://:%secret@host",
        "redis://:secret@host/x",
        "redis://ann:secret"
      })
  void anErrorDoesNotShowThePassword(String url) {
    assertThatThrownBy(() -> parse(url))
        .isInstanceOf(TransferException.class)
        .hasMessageNotContaining("secret")
        .hasNoCause();
  }

  @Test
  void valkeysSchemesAndADatabaseInTheQueryAreTaken() {
    assertThat(parse("valkey://host?db=2")).isEqualTo(parse("redis://host/2"));
    assertThat(parse("valkeys://host")).isEqualTo(parse("rediss://host"));
  }
}
