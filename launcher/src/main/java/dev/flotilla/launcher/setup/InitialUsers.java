package dev.flotilla.launcher.setup;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * Enables access control for {@code flotilla setup}, creates the users {@code root} and {@code
 * app}, and stores their tokens in files. A user whose token file is missing gets an additional
 * token. This class never revokes a token, and never restores a revoked token or permission.
 */
final class InitialUsers {
  static final String APP = "app";
  static final List<String> NAMES = List.of(AccessRules.ROOT, APP);

  private final Path directory;
  private final RandomGenerator random;

  InitialUsers(Path directory, RandomGenerator random) {
    this.directory = directory;
    this.random = random;
  }

  Path tokenFile(String user) {
    return tokenFile(directory, user);
  }

  static Path tokenFile(Path directory, String user) {
    return directory.resolve(user + ".token");
  }

  /**
   * Creates the missing users and token files.
   *
   * @param commit applies a change to the cluster's access table, and returns the resulting table
   * @return the tokens by user, excluding those that have been revoked
   */
  Map<String, String> create(Function<UnaryOperator<AccessTable>, AccessTable> commit)
      throws IOException {
    Map<String, String> newTokens = new LinkedHashMap<>();
    NAMES.forEach(user -> newTokens.put(user, Tokens.create(random)));
    AccessTable table = commit.apply(before -> withUsers(before, newTokens));
    Map<String, String> valid = new LinkedHashMap<>();
    for (Map.Entry<String, String> candidate : newTokens.entrySet()) {
      String user = candidate.getKey();
      if (isValidToken(table, candidate.getValue())) {
        PrivateFile.write(tokenFile(user), candidate.getValue() + "\n", PrivateFile.SECRET);
      }
      String token = Files.readString(tokenFile(user)).strip();
      if (isValidToken(table, token)) {
        valid.put(user, token);
      }
    }
    return valid;
  }

  private AccessTable withUsers(AccessTable before, Map<String, String> newTokens) {
    AccessTable.Builder table = before.toBuilder();
    newTokens.forEach((name, token) -> {
      // A cluster without users is new, so any token file is left over from an earlier cluster.
      if (before.getUsersCount() == 0 || !Files.exists(tokenFile(name))) {
        table.getUsersBuilderList().stream()
            .filter(user -> user.getName().equals(name))
            .findFirst()
            .orElseGet(() -> addUser(table, name))
            .addTokenHashes(Tokens.hash(token));
      }
    });
    return AccessChanges.enable().apply(table.build());
  }

  private static User.Builder addUser(AccessTable.Builder table, String name) {
    if (name.equals(APP)
        && table.getRolesList().stream().noneMatch(role -> role.getName().equals(APP))) {
      table
          .addRolesBuilder()
          .setName(APP)
          .addGrantsBuilder()
          .setKey(KeyInterval.firstOf(ByteString.EMPTY))
          .setRangeEnd(KeyInterval.afterPrefix(ByteString.EMPTY))
          .setRead(true)
          .setWrite(true);
    }
    return table.addUsersBuilder().setName(name).addRoles(name);
  }

  private static boolean isValidToken(AccessTable table, String token) {
    return table.getUsersList().stream()
        .anyMatch(user -> user.getTokenHashesList().contains(Tokens.hash(token)));
  }
}
