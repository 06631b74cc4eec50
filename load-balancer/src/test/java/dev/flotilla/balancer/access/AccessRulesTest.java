package dev.flotilla.balancer.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.User;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class AccessRulesTest {
  private final AccessRules rules = new AccessRules(TestAccess.table());
  private final AccessControl control = new AccessControl(() -> rules, null);

  @Test
  void aTokenIsAcceptedInTheFormsThatClientsSend() {
    for (String sent :
        new String[] {"Bearer reader", "bearer  reader", "reader", basic("reader:reader")}) {
      assertThat(control.identify(rules, sent).map(Principal::user)).hasValue("reader");
    }
  }

  /** gRPC answers an exception of a service with UNKNOWN, and logs its stack trace. */
  @Test
  void tooManyPasswordsFailTheFutureAndThrowNothing() {
    List<CompletableFuture<?>> hashes = new ArrayList<>();
    do {
      hashes.add(control.hash("secret"));
    } while (!hashes.getLast().isCompletedExceptionally() && hashes.size() < 1_000);
    hashes.forEach(hash -> hash.cancel(false));

    assertThat(hashes.getLast().exceptionNow()).isInstanceOf(RejectedExecutionException.class);
  }

  @Test
  void malformedOrUnknownCredentialsIdentifyNoUser() {
    for (String sent :
        new String[] {
          "", "Bearer ", "Bearer nobody", "Basic", "Basic ?", basic("reader"), basic("admin:reader")
        }) {
      assertThat(control.identify(rules, sent)).as(sent).isEmpty();
    }
  }

  private static String basic(String pair) {
    byte[] bytes = pair.getBytes(StandardCharsets.UTF_8);
    return "Basic " + Base64.getEncoder().encodeToString(bytes);
  }

  @Test
  void aUserMayHaveTwoTokensAndRemovingOneRevokesItsSessions() {
    User both =
        TestAccess.user("u", "reader").toBuilder().addTokenHashes(Tokens.hash("new")).build();
    Principal old = with(both).identify("u").orElseThrow();
    assertThat(with(both).identify("new")).isPresent();
    assertThat(with(both).permissions(old).includes(Privilege.USER)).isTrue();
    AccessRules later =
        with(both.toBuilder().clearTokenHashes().addTokenHashes(Tokens.hash("new")).build());
    assertThat(later.identify("u")).isEmpty();
    assertThat(later.permissions(old).includes(Privilege.USER)).isFalse();
  }

  @Test
  void aRemovedUserMayDoNothing() {
    Principal reader = rules.identify("reader").orElseThrow();
    AccessRules later = new AccessRules(AccessTable.newBuilder().setEnabled(true).build());
    assertThat(later.permissions(reader)).isSameAs(Permissions.NONE);
  }

  @Test
  void aCertificateMayBringTheRootRole() {
    Principal admin = new Principal("first", Set.of(AccessRules.ROOT), ByteString.EMPTY);
    assertThat(rules.permissions(admin).includes(Privilege.ADMIN)).isTrue();
  }

  @Test
  void aProgramsCertificateDoesNotGetTheRolesOfAUserOfTheSameName() {
    AccessRules later = with(User.newBuilder().setName("same").addRoles(AccessRules.ROOT).build());
    Principal program = new Principal("same", Set.of(AccessRules.MONITOR_ROLE), ByteString.EMPTY);
    assertThat(later.permissions(program).includes(Privilege.OBSERVE)).isTrue();
    assertThat(later.permissions(program).includes(Privilege.OPERATE)).isFalse();
  }

  private static AccessRules with(User user) {
    return new AccessRules(TestAccess.table().toBuilder().addUsers(user).build());
  }
}
