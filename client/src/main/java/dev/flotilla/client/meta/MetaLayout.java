package dev.flotilla.client.meta;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Members;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the cluster's {@link Layout} in the metadata group, {@code meta}. The stored
 * layout is initialised from the configuration file at bootstrap and is authoritative from then on.
 * Its keys are:
 *
 * <ul>
 *   <li>{@code layout/slots}: a {@code ClusterLayout} with the group of each slot, and the epoch.
 *   <li>{@code layout/groups/ID}: a {@code GroupLayout}. The group's leader updates its members.
 *       The key exists as long as the group does.
 *   <li>{@code layout/level}: a {@code ClusterLevel}. Absent in the data of release 0.1.
 * </ul>
 */
public final class MetaLayout {
  private static final String PREFIX = "layout/";
  private static final String SLOTS = PREFIX + "slots";
  private static final String LEVEL = PREFIX + "level";
  private static final String GROUPS = PREFIX + "groups/";

  private MetaLayout() {}

  /**
   * Stores a group's membership, unless the same or a newer one is stored.
   *
   * @return a future that fails with a {@link MetaException} on a concurrent update, or before the
   *     initial layout is stored; the caller should retry
   */
  public static CompletableFuture<Void> updateMembers(MetaStore meta, int group, Members members) {
    String key = GROUPS + group;
    return meta.get(key)
        .thenCompose(found -> {
          MetaCopy.Entry entry =
              found.orElseThrow(() ->
                  new MetaException(
                      /* outcomeUnknown= */ false, "the cluster is not initialised yet"));
          GroupLayout before = parse(GroupLayout.parser(), key, entry);
          // The same membership is written again when nodes have moved to other addresses.
          if (members.equals(before.getMembers()) || isOlder(members, before.getMembers())) {
            return CompletableFuture.completedFuture(null);
          }
          GroupLayout after = before.toBuilder().setMembers(members).build();
          return meta.commit(
                  new MetaTransaction()
                      .ifRevision(key, entry.revision())
                      .put(key, after.toByteString()))
              .thenAccept(revision ->
                  revision.orElseThrow(() ->
                      new MetaException(/* outcomeUnknown= */ false, key + " has just changed")));
        });
  }

  private static boolean isOlder(Members one, Members other) {
    return one.getTerm() < other.getTerm()
        || (one.getTerm() == other.getTerm() && one.getIndex() < other.getIndex());
  }

  /**
   * Keeps a router's layout up to date until the returned watch is closed. The router keeps its
   * last layout while the metadata group is unavailable. Returns empty if there is no such group.
   */
  public static Optional<MetaFollower> follow(Router router, RouterEnvironment environment) {
    return MetaStore.of(router.groups(), router, environment)
        .map(meta -> {
          // Lets the router read the feature level on demand, because the watch may lag.
          MetaLevel level = new MetaLevel(() -> fetchLevel(meta, router), environment.timer());
          router.setLevelSource(level);
          return meta.follow(PREFIX, new RouterUpdater(router, level)::update);
        });
  }

  private static CompletableFuture<Boolean> fetchLevel(MetaStore meta, Router router) {
    return meta.get(LEVEL)
        .thenApply(stored -> {
          stored.ifPresent(
              entry -> router.learnLevel(parse(ClusterLevel.parser(), LEVEL, entry).getLevel()));
          return stored.isPresent();
        });
  }

  /** Passes copies of the layout's keys on to a router. */
  private static final class RouterUpdater {
    private final Router router;
    private final MetaLevel levels;

    /** The parsed slot table, cached because it is large and changes less often than the rest. */
    private @Nullable SlotTable slots;

    private long slotsRevision;

    RouterUpdater(Router router, MetaLevel levels) {
      this.router = router;
      this.levels = levels;
    }

    void update(MetaCopy copy) {
      MetaCopy.Entry table = copy.entries().get(SLOTS);
      if (table == null) {
        return; // the cluster is not initialised yet
      }
      if (slots == null || table.revision() != slotsRevision) {
        slots = SlotTable.of(parse(ClusterLayout.parser(), SLOTS, table));
        slotsRevision = table.revision();
      }
      List<GroupLayout> groups =
          copy.entries().entrySet().stream()
              .filter(entry -> entry.getKey().startsWith(GROUPS))
              .map(entry -> parse(GroupLayout.parser(), entry.getKey(), entry.getValue()))
              .toList();
      MetaCopy.Entry stored = copy.entries().get(LEVEL);
      ClusterLevel level =
          stored == null
              ? ClusterLevel.getDefaultInstance()
              : parse(ClusterLevel.parser(), LEVEL, stored);
      router.learn(
          new Layout(
              router.layout().clusterId(),
              slots,
              groups.stream().map(Layout::view).toList(),
              Math.max(Levels.FIRST, level.getLevel())));
      groups.forEach(group -> router.learn(group.getId(), group.getMembers()));
      // The router's feature level now comes from the cluster, and is no longer a default.
      levels.markKnown();
    }
  }

  private static <M> M parse(Parser<M> parser, String key, MetaCopy.Entry entry) {
    try {
      return parser.parseFrom(entry.value());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(key + " cannot be read", e);
    }
  }
}
