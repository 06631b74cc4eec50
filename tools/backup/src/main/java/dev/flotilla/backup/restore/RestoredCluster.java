package dev.flotilla.backup.restore;

import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.seed.SeedFiles;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The initial states of a restored cluster's groups. Some groups reuse the storage engine into
 * which the backup was replayed, so the {@link RestoreSource} must stay open.
 *
 * @param origin the log position of every state, whose index exceeds all indexes and revisions of
 *     the old cluster
 * @param groups the groups, with the metadata group last
 * @param access the restored users and roles
 * @param expiredKeys the number of already expired keys, excluding those of the etcd API
 */
public record RestoredCluster(
    AppliedPosition origin,
    long generation,
    List<Group> groups,
    AccessTable access,
    long expiredKeys)
    implements AutoCloseable {

  /** The initial state of one group. {@code bytes} is the total size of its keys and values. */
  public record Group(GroupLayout layout, KvEngine engine, long keys, long bytes) {}

  /**
   * Rejects the new cluster's size limits if a restored key or value exceeds them. A balancer would
   * list such a key, but could not read, delete or rewrite it.
   */
  public void requireWithin(KvCopy.Sizes limits) throws RestoreRefusedException {
    KvCopy.Sizes largest = new KvCopy.Sizes(0, 0);
    for (Group group : groups) {
      if (Rebuild.isKv(group.layout())) {
        KvCopy copy = new KvCopy(group.engine());
        // All keys and values satisfy the stored limits, so scan only if the new limits are lower.
        if (copy.settings().maxKeyBytes() > limits.key()
            || copy.settings().maxValueBytes() > limits.value()) {
          largest = largest.max(copy.largest());
        }
      }
    }
    List<String> violations = new ArrayList<>();
    List<String> needed = new ArrayList<>();
    if (largest.key() > limits.key()) {
      violations.add(
          "a key of %s bytes, and limits.key-bytes is %s".formatted(largest.key(), limits.key()));
      needed.add("limits.key-bytes=" + largest.key());
    }
    if (largest.value() > limits.value()) {
      violations.add(
          "a value of %s bytes, and limits.value-bytes is %s"
              .formatted(largest.value(), limits.value()));
      needed.add("limits.value-bytes=" + largest.value());
    }
    if (!violations.isEmpty()) {
      throw new RestoreRefusedException(
          "the backup has " + String.join("; it has ", violations),
          "Set at least %s in the cluster file, start nodes and balancers with it, and repeat the restore. flotilla up also takes --set."
              .formatted(String.join(" and ", needed)));
    }
  }

  /** Writes each group's seed. {@code source} describes the restored data, for operators. */
  public List<SeedFiles> seeds(Workspace workspace, String source) throws IOException {
    List<SeedFiles> seeds = new ArrayList<>();
    for (Group group : groups) {
      GroupLayout layout = group.layout();
      String directory = workspace.createEmptyDirectory("seeds/" + layout.getId());
      group.engine().checkpoint(directory);
      Seed seed =
          Seed.newBuilder()
              .setGroup(layout.getId())
              .setName(layout.getName())
              .setKind(layout.getKind())
              .setIndex(origin.index())
              .setTerm(origin.term())
              .addAllVoters(
                  layout.getMembers().getMembersList().stream().map(Member::getNode).toList())
              .setGeneration(generation)
              .setSource(source)
              .build();
      seeds.add(SeedFiles.of(seed, workspace.disk(), directory));
    }
    return seeds;
  }

  @Override
  public void close() {
    groups.forEach(group -> group.engine().close());
  }
}
