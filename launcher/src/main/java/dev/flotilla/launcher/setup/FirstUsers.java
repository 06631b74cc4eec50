package dev.flotilla.launcher.setup;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.User;
import dev.flotilla.range.KeyInterval;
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
 * Turns access control on, with the users {@code root} and {@code app}, and keeps their tokens in
 * files. A user whose file is missing gets a further token. No token is ever revoked here, and
 * neither a revoked token nor a withdrawn right comes back.
 */
final class FirstUsers {
  static final String APP = "app";
  static final List<String> NAMES = List.of(AccessRules.ROOT, APP);

  private final Path directory;
  private final RandomGenerator random;

  FirstUsers(Path directory, RandomGenerator random) {
    this.directory = directory;
    this.random = random;
  }

  Path tokenFile(String user) {
    return directory.resolve(user + ".token");
  }

  /**
   * @param commit applies a change to the cluster's users, and returns the result
   * @return the tokens by user, without those that the cluster has revoked
   */
  Map<String, String> create(Function<UnaryOperator<AccessTable>, AccessTable> commit)
      throws IOException {
    Map<String, String> fresh = new LinkedHashMap<>();
    NAMES.forEach(user -> fresh.put(user, Tokens.create(random)));
    AccessTable table = commit.apply(before -> withUsers(before, fresh));
    Map<String, String> valid = new LinkedHashMap<>();
    for (Map.Entry<String, String> offered : fresh.entrySet()) {
      String user = offered.getKey();
      if (accepts(table, offered.getValue())) {
        PrivateFile.write(tokenFile(user), offered.getValue() + "\n", PrivateFile.SECRET);
      }
      String token = Files.readString(tokenFile(user)).strip();
      if (accepts(table, token)) {
        valid.put(user, token);
      }
    }
    return valid;
  }

  private AccessTable withUsers(AccessTable before, Map<String, String> fresh) {
    AccessTable.Builder table = before.toBuilder();
    fresh.forEach((name, token) -> {
      // Without any user the cluster is new, and a file is left over from an earlier one.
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

  private static boolean accepts(AccessTable table, String token) {
    return table.getUsersList().stream()
        .anyMatch(user -> user.getTokenHashesList().contains(Tokens.hash(token)));
  }
}
