package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.proto.access.v1.AccessTable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class GrantApiTest {
  private final AtomicReference<AccessTable> table = new AtomicReference<>(TestAccess.table());
  private final AccessSource source =
      new AccessSource() {
        @Override
        public AccessRules current() {
          return new AccessRules(table.get());
        }

        @Override
        public CompletableFuture<AccessTable> change(UnaryOperator<AccessTable> change) {
          return CompletableFuture.completedFuture(table.updateAndGet(change));
        }
      };

  @Test
  void allKeysAreGrantedOnlyByName() {
    AccessTable before = table.get();
    try (TestApi api = TestApi.guarded(new FakeKv(3), source)) {
      assertThat(grant(api, "", "read")).isEqualTo(400);
      assertThat(grant(api, "", "write")).isEqualTo(400);
      assertThat(grant(api, "?all=false", "write")).isEqualTo(400);
      assertThat(table.get()).isEqualTo(before);
      assertThat(writeElsewhere(api)).isEqualTo(403);

      assertThat(grant(api, "?all=true", "write")).isEqualTo(200);
      assertThat(writeElsewhere(api)).isBetween(200, 204);
    }
  }

  private static int grant(TestApi api, String query, String right) {
    String body = ("{'action':'grant','role':'writer','" + right + "':''}").replace('\'', '"');
    return api.call(
            "POST",
            "/api/access" + query,
            body,
            "Authorization",
            "Bearer admin",
            "Content-Type",
            "application/json")
        .statusCode();
  }

  private static int writeElsewhere(TestApi api) {
    return api.call("PUT", "/v1/kv/payroll", "1", "Authorization", "Bearer writer").statusCode();
  }
}
