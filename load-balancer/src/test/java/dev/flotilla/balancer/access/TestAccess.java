package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.KeyGrant;
import dev.flotilla.proto.access.v1.Level;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.access.v1.User;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * Test users, whose tokens equal their names. The reader and writer roles cover the prefix {@code
 * app/}.
 */
public final class TestAccess implements AccessSource {
  private volatile AccessRules rules;

  public TestAccess() {
    this(table());
  }

  public TestAccess(AccessTable table) {
    rules = new AccessRules(table);
  }

  public static AccessTable table() {
    return AccessTable.newBuilder()
        .setEnabled(true)
        .addRoles(role("reader", Level.LEVEL_UNSPECIFIED, grant("app/", true, false)))
        .addRoles(role("writer", Level.LEVEL_UNSPECIFIED, grant("app/", false, true)))
        .addRoles(role("observer", Level.LEVEL_OBSERVE))
        .addRoles(role("operator", Level.LEVEL_OPERATE))
        .addUsers(user("reader", "reader"))
        .addUsers(user("writer", "writer"))
        .addUsers(user("editor", "reader", "writer"))
        .addUsers(user("observer", "observer"))
        .addUsers(user("operator", "operator"))
        .addUsers(user("admin", AccessRules.ROOT))
        .build();
  }

  public static User user(String name, String... roles) {
    return User.newBuilder()
        .setName(name)
        .addAllRoles(List.of(roles))
        .addTokenHashes(Tokens.hash(name))
        .build();
  }

  public static Role role(String name, Level level, KeyGrant... grants) {
    return Role.newBuilder().setName(name).setLevel(level).addAllGrants(List.of(grants)).build();
  }

  /** Returns a grant for all keys with the prefix. */
  public static KeyGrant grant(String prefix, boolean read, boolean write) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    return KeyGrant.newBuilder()
        .setKey(KeyInterval.firstOf(start))
        .setRangeEnd(KeyInterval.afterPrefix(start))
        .setRead(read)
        .setWrite(write)
        .build();
  }

  @Override
  public AccessRules current() {
    return rules;
  }

  public void set(AccessTable table) {
    rules = new AccessRules(table);
  }

  @Override
  public synchronized CompletableFuture<AccessTable> change(UnaryOperator<AccessTable> change) {
    try {
      set(change.apply(rules.table()));
      return CompletableFuture.completedFuture(rules.table());
    } catch (AccessChangeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
