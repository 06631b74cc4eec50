package dev.flotilla.simulation;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Scripted runs for the calls by which CLIENT LIST, KILL and UNBLOCK reach every balancer. */
public final class BalancerCallRuns {
  private static final long SECOND = 1_000 * BystanderCluster.MILLI;

  private final BystanderCluster cluster =
      new BystanderCluster(
          /* seed= */ 1,
          _ -> BystanderCluster.Costs.USUAL,
          Levels.NEWEST,
          List.of(Topology.METADATA_GROUP));
  private final World world = cluster.world;

  private BalancerCallRuns() {}

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    BalancerCallRuns runs = new BalancerCallRuns();
    BalancerMembership slow = runs.start("slow", /* answerMillis= */ 3_000);
    runs.cluster.runFor(3 * SECOND);

    BalancerMembership caller = runs.start("caller", /* answerMillis= */ 0);
    runs.requireAnswers(caller, List.of("slow"), "a call awaits the roster and each live balancer");

    slow.close();
    runs.requireAnswers(caller, List.of(), "a dead balancer is awaited only until its lease ends");
  }

  private BalancerMembership start(String name, long answerMillis) {
    RouterProcess process = world.balancers().getFirst().process();
    BalancerMembership membership =
        new BalancerMembership(
            process.metaStore(),
            BalancerRecord.newBuilder().setName(name).setNamed(true).setRunId(name).build(),
            () -> Levels.NEWEST,
            () -> true,
            _ -> false,
            process.environment(),
            () -> cluster.now() / BystanderCluster.MILLI);
    membership
        .calls()
        .serve(_ -> {
          CompletableFuture<ByteString> answer = new CompletableFuture<>();
          world.afterMillis(answerMillis, () -> answer.complete(ByteString.copyFromUtf8(name)));
          return answer;
        });
    membership.start();
    return membership;
  }

  private void requireAnswers(BalancerMembership caller, List<String> expected, String rule) {
    CompletableFuture<String> outcome =
        caller
            .calls()
            .callOthers("user", ByteString.EMPTY)
            .thenApply(answers -> answers.stream().map(ByteString::toStringUtf8).toList())
            .handle((answers, failure) -> String.valueOf(failure == null ? answers : failure));
    cluster.runUntil("the call has ended", outcome::isDone);
    if (!outcome.resultNow().equals(expected.toString())) {
      throw new Violation(rule, "the call gave " + outcome.resultNow());
    }
  }
}
