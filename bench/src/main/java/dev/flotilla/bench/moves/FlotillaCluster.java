package dev.flotilla.bench.moves;

import dev.flotilla.bench.server.GroupsApi;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.StoredValue;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The Flotilla side of the resharding benchmark, which measures moves (slot migrations). Requests
 * use the Java client, and groups are added and removed through {@code /api/groups}.
 */
final class FlotillaCluster implements GrowingCluster, AutoCloseable {
  private static final String GROUP = "added";
  private static final Pattern MIGRATION_PAUSE_LOG_LINE =
      Pattern.compile("event=move-done .* pause_ms=(\\d+)");

  private final String balancer;
  private final GroupsApi groups;
  private final Path directory;
  private final FlotillaClient client;
  private final List<Integer> ownersBefore;
  private List<Integer> ownersAfter = List.of();
  private List<Long> pausesMillis = List.of();

  /**
   * Connects to a running cluster.
   *
   * @param directory the directory that contains the nodes' logs
   */
  FlotillaCluster(String balancer, Path directory) throws IOException, InterruptedException {
    this.balancer = balancer;
    this.groups = new GroupsApi(balancer);
    this.directory = directory;
    ownersBefore = owners();
    client = FlotillaClient.connect("http://" + balancer);
  }

  /** Returns the group that owned each slot at the start. */
  List<Integer> ownersBefore() {
    return ownersBefore;
  }

  /** Returns the group that owned each slot after {@link #grow}. */
  List<Integer> ownersAfter() {
    return ownersAfter;
  }

  /**
   * Returns how long each slot migration of {@link #grow} blocked its slots according to the nodes'
   * logs, in ascending order.
   */
  List<Long> pausesMillis() {
    return pausesMillis;
  }

  @Override
  public Client connect() {
    return new Client() {
      @Override
      public void set(String key, String value) {
        client.put(key, value);
      }

      @Override
      public String get(String key) {
        return client.get(key).map(StoredValue::text).orElse("");
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void grow() throws IOException, InterruptedException {
    groups.add(GROUP);
    groups.await("the group has its slots", GroupsApi.Progress::done);
    ownersAfter = owners();
    pausesMillis = loggedPauses();
  }

  /**
   * Removes the added group, and waits only until its slots have been migrated. Deleting the empty
   * group moves no data.
   */
  @Override
  public void shrink() throws IOException, InterruptedException {
    groups.remove(GROUP);
    groups.await("the group has no slots", GroupsApi.Progress::hasMoved);
  }

  private List<Integer> owners() throws IOException, InterruptedException {
    return ClusterLayout.parseFrom(LocalHttp.call("GET", balancer, "/v1/layout", ""))
        .getSlotOwnersList();
  }

  private List<Long> loggedPauses() throws IOException {
    List<Long> pauses = new ArrayList<>();
    try (Stream<Path> files =
        Files.find(directory, 3, (path, _) -> path.toString().endsWith(".log"))) {
      for (Path log : files.filter(Files::isRegularFile).toList()) {
        MIGRATION_PAUSE_LOG_LINE
            .matcher(Files.readString(log, StandardCharsets.ISO_8859_1))
            .results()
            .forEach(match -> pauses.add(Long.parseLong(match.group(1))));
      }
    }
    return pauses.stream().sorted().toList();
  }

  @Override
  public void close() {
    client.close();
  }
}
