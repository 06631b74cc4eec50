package dev.flotilla.simulation.redis;

import dev.flotilla.redis.pubsub.Roster;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Scripted runs for what a closed connection, a dead balancer or a timeout leaves behind. */
public final class LeftoverRuns {
  private static final List<Consumer<LeftoverRuns>> SCRIPTS =
      List.of(
          LeftoverRuns::aClosedConnectionPopsNothing,
          LeftoverRuns::aDeadBalancerHasNoSubscribers,
          LeftoverRuns::aTimedOutWriteIsCancelled);

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 1);
  private final SimulatedRedisPort port = cluster.base.port;

  private LeftoverRuns() {}

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    SCRIPTS.forEach(script -> script.accept(new LeftoverRuns()));
  }

  private void aClosedConnectionPopsNothing() {
    SimulatedRedisPort.Connection waiter = port.connectLongLived(false);
    waiter.send(List.of("BLPOP list 0"), _ -> {});
    cluster.pass(50);
    waiter.close();
    cluster.pass(50);
    port.connectLongLived(false).send(List.of("RPUSH list element"), _ -> {});
    cluster.pass(50);
    requireReply("LLEN list", "1", "a closed connection cancels its pop");
  }

  private void aDeadBalancerHasNoSubscribers() {
    SimulatedRedisPort other = cluster.base.newPort();
    port.setRoster(new Roster(1, /* since= */ 1, /* revision= */ 2, Set.of(1L, 2L)));
    other.setRoster(new Roster(2, /* since= */ 2, /* revision= */ 2, Set.of(1L, 2L)));
    other.connectLongLived(false).send(List.of("SUBSCRIBE news"), _ -> {});
    cluster.pass(200);
    String rule = "subscribers count until their balancer's lease ends";
    requireReply("PUBLISH news first", "1", rule);
    port.setRoster(new Roster(1, /* since= */ 1, /* revision= */ 3, Set.of(1L)));
    requireReply("PUBLISH news second", "0", rule);
  }

  private void aTimedOutWriteIsCancelled() {
    int[] commands = {0};
    cluster.delayMillis = request -> request.hasCommand() && commands[0]++ == 0 ? 200 : 0;
    port.timeOutWrites(0, "key", 5 * PausableCluster.MILLI);
    port.connectLongLived(false).send(List.of("SET key early"), _ -> {});
    cluster.pass(50);
    String rule = "a write that has timed out follows no later command";
    requireReply("SET key late", "OK", rule);
    cluster.pass(300);
    requireReply("GET key", "late", rule);
  }

  private void requireReply(String line, String expected, String rule) {
    List<String> replies = new ArrayList<>();
    port.connectLongLived(false).sendForLastReply(List.of(line), replies::add);
    cluster.base.runUntil("the command is answered", () -> !replies.isEmpty());
    if (!replies.getFirst().equals(expected)) {
      throw new Violation(rule, line + " gave " + replies.getFirst());
    }
  }
}
