package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.range.RangeOrder;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A simulated client that lists keys as release 0.1 does: it queries the groups of the initial
 * consistent-hash ring, and is unaware of slot migrations. Each listing must either be rejected or
 * agree with the {@link KeyHistory}, which records all changes under {@code CHECKED_PREFIX}.
 * Coverage marks count the situations that a run has reached.
 */
final class LegacyListClient extends SequentialClient {
  private static final int ATTEMPTS = 4;

  private static final int PAUSE_MILLIS = 200;

  private final KeyHistory history;
  private final List<GroupRequests> groups;

  LegacyListClient(World world, WorkloadPlan plan, KeyHistory history, SplittableRandom random) {
    super(world, plan, random);
    this.history = history;
    this.groups =
        world.topology().ringGroups().stream()
            .map(group -> new GroupRequests(world, group.id(), random.split()))
            .toList();
  }

  @Override
  void begin() {
    list(0, KeyHistory.CHECKED_PREFIX, new TreeMap<>(RangeOrder.BYTES), history.changeCount());
  }

  private static Request request(ByteString from) {
    var list =
        dev.flotilla.proto.kv.v1.List.newBuilder()
            .setFrom(from)
            .setTo(KeyInterval.afterPrefix(KeyHistory.CHECKED_PREFIX))
            .setLimit(1_000)
            .setMaxBytes(1 << 20)
            .setMaxValueBytes(1 << 20);
    return Request.newBuilder()
        .setQuery(Query.newBuilder().setList(list).build().toByteString())
        .setTimeoutMillis(500)
        .build();
  }

  private void list(
      int groupIndex, ByteString from, Map<ByteString, ByteString> listed, long changesAtStart) {
    if (groupIndex == groups.size()) {
      marks.hit(CoverageMark.OLD_CLIENT_LISTED);
      world.check(() -> history.checkList(listed, changesAtStart));
      world.afterMillis(PAUSE_MILLIS, this::scheduleNext);
      return;
    }
    groups
        .get(groupIndex)
        .send(
            request(from),
            ATTEMPTS,
            reply -> {
              QueryResult page =
                  reply == null ? null : Protobufs.parse(QueryResult.parser(), reply.getResult());
              if (page != null && page.getStatus() == Status.STATUS_OK) {
                page.getKeysList().forEach(key -> listed.put(key.getKey(), key.getValue()));
                if (page.getNextKey().isEmpty()) {
                  list(groupIndex + 1, KeyHistory.CHECKED_PREFIX, listed, changesAtStart);
                } else {
                  list(groupIndex, page.getNextKey(), listed, changesAtStart);
                }
              } else if (page != null && page.getMessage().contains("update the client")) {
                marks.hit(CoverageMark.OLD_CLIENT_REFUSED);
              } else {
                scheduleNext();
              }
            });
  }
}
