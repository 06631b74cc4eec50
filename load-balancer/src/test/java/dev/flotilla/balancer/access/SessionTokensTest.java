package dev.flotilla.balancer.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.PasswordHash;
import dev.flotilla.proto.access.v1.User;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class SessionTokensTest {
  private final AtomicLong nowMillis = new AtomicLong(1_000);
  private final SessionTokens here = new SessionTokens(nowMillis::get);
  private final SessionTokens there = new SessionTokens(nowMillis::get);
  private final User ann = user("one");

  private static User user(String hash) {
    return User.newBuilder()
        .setName("ann")
        .setPassword(PasswordHash.newBuilder().setHash(ByteString.copyFromUtf8(hash)))
        .build();
  }

  private static AccessRules rules(User user) {
    return new AccessRules(AccessTable.newBuilder().setEnabled(true).addUsers(user).build());
  }

  @Test
  void aTokenIsValidAtEveryBalancerUntilThePasswordChanges() {
    String token = here.issue(ann);

    assertThat(there.identify(rules(ann), token)).map(Principal::user).contains("ann");
    assertThat(there.identify(rules(user("two")), token)).isEmpty();
    assertThat(there.identify(rules(user("")), token)).as("a user without a password").isEmpty();
  }

  @Test
  void aSessionExpiresDuringACall() {
    String token = here.issue(ann);
    Principal principal = here.identify(rules(ann), token).orElseThrow();

    nowMillis.addAndGet(Duration.ofHours(1).toMillis());

    assertThat(principal.isValid()).isFalse();
    assertThat(here.identify(rules(ann), token)).isEmpty();
  }
}
