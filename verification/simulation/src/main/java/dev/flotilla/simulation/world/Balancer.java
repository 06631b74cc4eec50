package dev.flotilla.simulation.world;

import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A simulated balancer, which runs the production router (the component that sends each request to
 * its group's leader) over simulated connections. The balancer's process can be killed and
 * restarted. The {@link World} is the run's environment, and counts the situations that the run
 * reaches as coverage marks.
 */
public final class Balancer {
  private static final long MEMBER_POLL_NANOS = 500_000_000L;

  private final World world;
  private final int id;
  private RouterProcess process;
  private boolean correctSlotTable = true;
  private int startCount = 1;
  private Consumer<RouterProcess> onStart = _ -> {};

  Balancer(World world, int id) {
    this.world = world;
    this.id = id;
    this.process = start(world.topology().layout());
  }

  public int id() {
    return id;
  }

  public Router router() {
    return process.router();
  }

  /** Returns the currently running process. */
  public RouterProcess process() {
    return process;
  }

  /** Registers a listener that is called for the current process and for each restarted one. */
  public void onStart(Consumer<RouterProcess> listener) {
    onStart = onStart.andThen(listener);
    listener.accept(process);
  }

  /** Sends a request to a node. The callback runs exactly once, unless this process ends first. */
  public void send(int node, Request.Builder request, Consumer<Reply> onReply) {
    process.send(node, request, onReply);
  }

  /**
   * Makes a call on behalf of a remote client, which cannot observe this process ending. Exactly
   * one of the two callbacks runs.
   *
   * @param send sends the request, and passes the response to the given consumer
   * @param onTimeout runs if no response arrives in time, including when the process has ended
   */
  public <T> void call(
      Consumer<Consumer<T>> send, long timeoutMillis, Consumer<T> onResponse, Runnable onTimeout) {
    int expectedStartCount = startCount;
    AtomicBoolean ended = new AtomicBoolean();
    send.accept(response -> {
      if (expectedStartCount == startCount && !ended.getAndSet(true)) {
        onResponse.accept(response);
      }
    });
    world.afterMillis(
        timeoutMillis,
        () -> {
          if (!ended.getAndSet(true)) {
            onTimeout.run();
          }
        });
  }

  /** Kills the process and starts another one, without any state. */
  public void restart() {
    restart(/* withCorrectTable= */ true);
  }

  /** Returns whether the balancer was started with the same slot table as the nodes. */
  public boolean hasCorrectSlotTable() {
    return correctSlotTable;
  }

  /**
   * Restarts with a slot table that assigns slots to the wrong groups. In a cluster with a metadata
   * group, the balancer instead keeps its last layout (slot table and group members) and stops
   * following slot migrations.
   */
  public void restartWithWrongSlotTable() {
    restart(/* withCorrectTable= */ false);
  }

  private void restart(boolean withCorrectTable) {
    correctSlotTable = withCorrectTable;
    Topology topology = world.topology();
    Layout initialLayout = topology.layout();
    if (topology.hasMetadataGroup()) {
      initialLayout = router().layout();
    } else if (!correctSlotTable) {
      initialLayout = new Layout(World.CLUSTER, topology.wrongSlots(), initialLayout.groups());
    }
    process.end();
    startCount++;
    world.coverage().hitOnce(CoverageMark.BALANCER_RESTARTED);
    process = start(initialLayout);
    onStart.accept(process);
    world.trace().event(id, "restart", startCount, 0, 0);
  }

  void connectionLost(int node) {
    process.connectionLost(node);
  }

  /** Wraps a task so that it is skipped if the balancer restarts first. */
  public Runnable unlessRestarted(Runnable task) {
    int expectedStartCount = startCount;
    return () -> {
      if (expectedStartCount == startCount) {
        task.run();
      }
    };
  }

  private RouterProcess start(Layout layout) {
    RouterProcess started =
        new RouterProcess(
            world, id, layout, world.timeline()::nowNanos, world.randomStream(id, startCount));
    if (!world.topology().hasMetadataGroup()) {
      pollMembers(started);
    } else if (correctSlotTable) {
      // Keep the router's layout up to date from the metadata group.
      var _ = MetaLayout.follow(started.router(), started.environment());
    }
    return started;
  }

  /**
   * Periodically asks each host (simulated machine) for the members of the groups that its node
   * leads. Used in a cluster without a metadata group.
   */
  private void pollMembers(RouterProcess current) {
    world.hosts().forEach(host -> host.reportMembers(current.router()::learn));
    current.after(MEMBER_POLL_NANOS, () -> pollMembers(current));
  }
}
