package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A simulated client that lists the keys of all groups page by page, through the production {@link
 * MergingScan}, even during moves (slot migrations). The listing is checked against the {@link
 * KeyHistory}, which records all changes under {@code CHECKED_PREFIX}.
 */
final class ListClient extends SequentialClient {
  private static final KeyInterval ALL = KeyInterval.ofPrefix(KeyHistory.CHECKED_PREFIX);
  private static final CallOptions OPTIONS = new CallOptions(2_000_000_000L, null);
  private static final long TIMEOUT_MILLIS = 3_000;

  private final KvWorkload kvWorkload;
  private final SortedMap<ByteString, ByteString> listed = new TreeMap<>(RangeOrder.BYTES);
  private long changesAtStart;
  private long migrationsAtStart;

  ListClient(World world, WorkloadPlan plan, KvWorkload kvWorkload, SplittableRandom random) {
    super(world, plan, random);
    this.kvWorkload = kvWorkload;
  }

  @Override
  void begin() {
    busy = true;
    listed.clear();
    changesAtStart = kvWorkload.keyHistory.changeCount();
    migrationsAtStart = kvWorkload.slotOwnership.completedMigrations();
    readPage(ALL, 3 + random.nextInt(2 * plan.keys()));
  }

  private void readPage(KeyInterval range, int limit) {
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    RouterEnvironment environment = balancer.process().environment();
    MergingScan scan =
        new MergingScan(balancer.router(), environment.ticker(), environment.timer());
    balancer.<KvAnswer>call(
        reply -> {
          var _ =
              scan.page(new KvRequest.Scan(range, limit, /* withValues= */ true), OPTIONS)
                  .thenAccept(reply);
        },
        TIMEOUT_MILLIS,
        response -> world.check(() -> onPage(response, limit)),
        this::end);
  }

  /**
   * Checks a page and requests the next. Coverage marks record which situations a run has reached.
   */
  private void onPage(KvAnswer response, int limit) {
    if (!(response instanceof KvAnswer.Keys page)) {
      marks.hit(CoverageMark.COMMAND_REFUSED);
      end();
      return;
    }
    for (KvAnswer.Key key : page.keys()) {
      if (!listed.tailMap(key.name()).isEmpty()) {
        throw new Violation("a list has each key once, in order", key.name().toStringUtf8());
      }
      listed.put(key.name(), Objects.requireNonNull(key.value()));
    }
    ByteString next = page.next();
    if (next != null) {
      readPage(ALL.startingAt(next), limit);
      return;
    }
    marks.hitIf(
        kvWorkload.slotOwnership.completedMigrations() > migrationsAtStart,
        CoverageMark.LIST_ACROSS_MOVE);
    kvWorkload.keyHistory.checkList(listed, changesAtStart);
    end();
  }

  private void end() {
    busy = false;
    scheduleNext();
  }
}
