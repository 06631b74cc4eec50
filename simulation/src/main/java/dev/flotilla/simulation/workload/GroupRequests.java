package dev.flotilla.simulation.workload;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to one group through random balancers, and again until one is applied. Commands
 * must be numbered, because an attempt without an answer may have been applied.
 */
final class GroupRequests {

  /** Without an answer so long after the timeout, the balancer's process has ended. */
  private static final int GRACE_MILLIS = 300;

  private final World world;
  private final int group;
  private final SplittableRandom random;

  /** The leader as far as known; 0 = unknown. */
  private int leader;

  GroupRequests(World world, int group, SplittableRandom random) {
    this.world = world;
    this.group = group;
    this.random = random;
  }

  /**
   * @param request with a timeout
   * @param attempts at most
   * @param done gets the reply; null when no attempt was applied as far as known
   */
  void send(Request request, int attempts, Consumer<@Nullable Reply> done) {
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    int life = balancer.lives();
    boolean[] over = new boolean[1];
    balancer.send(
        leader == 0 || attempts == 1 ? anyNode() : leader,
        request.toBuilder().setGroup(group),
        reply -> {
          if (!over[0] && life == balancer.lives()) {
            over[0] = true;
            answered(request, attempts, reply, done);
          }
        });
    world.afterMillis(
        request.getTimeoutMillis() + GRACE_MILLIS,
        () -> {
          if (!over[0]) {
            over[0] = true;
            again(request, attempts, done);
          }
        });
  }

  private int anyNode() {
    List<Integer> hosts = List.copyOf(world.hostsOf(group));
    return hosts.get(random.nextInt(hosts.size()));
  }

  private void answered(
      Request request, int attempts, Reply reply, Consumer<@Nullable Reply> done) {
    if (reply.getOutcome() == Outcome.OUTCOME_APPLIED) {
      done.accept(reply);
      return;
    }
    leader = reply.getError() == ErrorCode.ERROR_CODE_NOT_LEADER ? reply.getLeader().getNode() : 0;
    again(request, attempts, done);
  }

  private void again(Request request, int attempts, Consumer<@Nullable Reply> done) {
    world.afterMillis(
        5 + random.nextInt(100),
        () -> {
          if (attempts == 1) {
            done.accept(null);
          } else {
            send(request, attempts - 1, done);
          }
        });
  }
}
