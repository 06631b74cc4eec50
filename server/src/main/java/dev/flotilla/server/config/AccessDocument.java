package dev.flotilla.server.config;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.KeyGrant;
import dev.flotilla.proto.access.v1.Level;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.access.v1.User;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The schema of an access file, the YAML file that defines a balancer's users and roles. {@code
 * docs/operate/access.md} describes the keys.
 */
record AccessDocument(List<UserEntry> users, @Setting List<RoleEntry> roles) {
  private static final Pattern TOKEN = Pattern.compile("sha256:([0-9a-f]{64})");

  /** What {@code sha256sum} prints for an unset shell variable. */
  private static final String HASH_OF_NOTHING =
      "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

  private static final String ROOT = "root";

  /** The cumulative privileges: reading the status, operating the cluster, and managing users. */
  enum RoleLevel {
    @JsonProperty("observe")
    OBSERVE(Level.LEVEL_OBSERVE),
    @JsonProperty("operate")
    OPERATE(Level.LEVEL_OPERATE),
    @JsonProperty("admin")
    ADMIN(Level.LEVEL_ADMIN);

    private final Level level;

    RoleLevel(Level level) {
      this.level = level;
    }
  }

  /** A user, whose {@code tokens} are SHA-256 hashes. There are two during a token rotation. */
  record UserEntry(
      String name,
      @Setting List<String> roles,
      List<String> tokens,
      @Setting(value = "0", min = "0", max = "1000000") int operationsPerSecond) {}

  /**
   * A role, whose {@code level} is its cluster-wide privilege, or null if it has none. An empty key
   * prefix matches all keys.
   */
  record RoleEntry(
      String name,
      @Nullable RoleLevel level,
      @Setting(mayBeEmpty = true) List<String> read,
      @Setting(mayBeEmpty = true) List<String> write,
      @Setting("false") boolean denyMassDeletion) {}

  AccessTable toTable() {
    AccessTable.Builder table = AccessTable.newBuilder().setEnabled(true);
    Set<String> roleNames = new HashSet<>(Set.of(ROOT));
    for (RoleEntry role : roles) {
      if (!roleNames.add(role.name)) {
        throw new InvalidSetting("roles." + role.name, "given twice, or the built-in role");
      }
      table.addRoles(role(role));
    }
    Set<String> userNames = new HashSet<>();
    for (UserEntry user : users) {
      String path = "users." + user.name;
      if (!userNames.add(user.name)) {
        throw new InvalidSetting(path, "given twice");
      }
      table.addUsers(user(user, roleNames, path));
    }
    return table.build();
  }

  private static Role role(RoleEntry entry) {
    Role.Builder role =
        Role.newBuilder().setName(entry.name).setDenyMassDeletion(entry.denyMassDeletion);
    if (entry.level != null) {
      role.setLevel(entry.level.level);
    }
    entry.read.forEach(prefix -> role.addGrants(grant(prefix).setRead(true)));
    entry.write.forEach(prefix -> role.addGrants(grant(prefix).setWrite(true)));
    return role.build();
  }

  private static KeyGrant.Builder grant(String prefix) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    return KeyGrant.newBuilder()
        .setKey(KeyInterval.firstOf(start))
        .setRangeEnd(KeyInterval.afterPrefix(start));
  }

  private static User user(UserEntry entry, Set<String> roleNames, String path) {
    User.Builder user =
        User.newBuilder().setName(entry.name).setOperationsPerSecond(entry.operationsPerSecond);
    for (String role : entry.roles) {
      if (!roleNames.contains(role)) {
        throw new InvalidSetting(
            path + ".roles", "there is no role " + role + DidYouMean.hint(role, roleNames));
      }
      user.addRoles(role);
    }
    for (String token : entry.tokens) {
      var hash = TOKEN.matcher(token);
      if (!hash.matches()) {
        throw new InvalidSetting(
            path + ".tokens", "expected sha256: and 64 hex digits, as sha256sum prints them");
      }
      InvalidSetting.throwUnless(
          !hash.group(1).equals(HASH_OF_NOTHING),
          path + ".tokens",
          "this is the hash of an empty token");
      user.addTokenHashes(ByteString.copyFrom(HexFormat.of().parseHex(hash.group(1))));
    }
    return user.build();
  }
}
