package dev.flotilla.launcher.connect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.data.FakeBalancer;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class CopyWarningsTest {
  @AutoClose private final FakeBalancer balancer = new FakeBalancer();

  private final CopyWarnings warnings =
      new CopyWarnings(new HttpApi(URI.create(balancer.url()), Duration.ofMinutes(1)));

  @Test
  void aDeniedCheckProducesAWarning() {
    balancer.token = "secret";

    assertThat(warnings.etcdKeysWarning().orElseThrow()).contains("could not be checked");
    assertThat(warnings.nonRedisKeysWarning().orElseThrow()).contains("could not be listed");
    assertThat(warnings.omittedFunctionsWarning("redis/0/")).isPresent();
    assertThat(warnings.redisQuotaWarnings()).singleElement().asString().contains("unknown");
  }

  @Test
  void aReleaseWithoutTheQuotaApiProducesNoQuotaWarning() {
    balancer.answerNext("GET", 404, "{\"outcome\":\"not_applied\"}");

    assertThat(warnings.redisQuotaWarnings()).isEmpty();
  }
}
