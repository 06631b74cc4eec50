package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.admin.v1.BalancerStatus;
import dev.flotilla.proto.admin.v1.Program;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.health.v1.FailingTask;
import org.junit.jupiter.api.Test;

final class RecentBalancersTest {
  private long nanos;
  private final RecentBalancers balancers = new RecentBalancers(() -> nanos);

  @Test
  void pollingBalancersAreListedUntilTheyExpireButCliCallersAreNot() {
    Program.Builder program = Program.newBuilder().setNewestLevel(Levels.NEWEST);
    StatusRequest command = StatusRequest.newBuilder().setCaller(program).build();
    StatusRequest following =
        StatusRequest.newBuilder().setCaller(program.setBalancer(true)).build();
    balancers.onStatusRequest("old", following);
    balancers.onStatusRequest("command", command);
    nanos += RecentBalancers.RETENTION_NANOS;
    balancers.onStatusRequest("new", following);
    assertThat(balancers.list()).map(BalancerStatus::getAddress).containsExactly("old", "new");
    nanos++;
    assertThat(balancers.list()).map(BalancerStatus::getAddress).containsExactly("new");

    for (int i = 0; i < 1_000; i++) {
      balancers.onStatusRequest("port " + i, following);
    }
    assertThat(balancers.list()).hasSize(RecentBalancers.MAX_BALANCERS);
  }

  @Test
  void theTasksOfASupervisorAreKeptWhileItReportsThem() {
    FailingTask task = FailingTask.newBuilder().setName("supervisor").build();
    balancers.onStatusRequest("up", StatusRequest.newBuilder().addFailingTasks(task).build());
    balancers.onStatusRequest("a command", StatusRequest.getDefaultInstance());
    assertThat(balancers.failingTasksOfSupervisor()).containsExactly(task);
    assertThat(balancers.list()).isEmpty();

    nanos += RecentBalancers.RETENTION_NANOS + 1;
    assertThat(balancers.failingTasksOfSupervisor()).isEmpty();
  }
}
