package dev.flotilla.launcher.connect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.data.FakeBalancer;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class CopyWarningsTest {
  @AutoClose private final FakeBalancer balancer = new FakeBalancer();

  private final CopyWarnings warnings =
      new CopyWarnings(new HttpApi(URI.create(balancer.url()), Duration.ofMinutes(1)));

  private final CopyReport report = CopyReport.silent();

  @Test
  void aDeniedCheckHasTheAnswerUnknown() {
    balancer.token = "secret";

    warnings.reportKeyspace("etcd", report);
    warnings.reportNonRedisKeys(report);
    warnings.reportUnknownQuotas(report);

    assertThat(report.total(CopyOutcome.UNKNOWN)).isEqualTo(3);
    assertThat(warnings.omittedFunctionsWarning("redis/0/")).isPresent();
  }

  @Test
  void aReleaseWithoutTheQuotaApiProducesNoQuotaWarning() {
    balancer.answerNext("GET", 404, "{\"outcome\":\"not_applied\"}");

    warnings.reportUnknownQuotas(report);

    assertThat(report.isComplete()).isTrue();
  }
}
