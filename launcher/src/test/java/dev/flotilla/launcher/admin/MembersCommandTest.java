package dev.flotilla.launcher.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeStage;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code flotilla members} from the outside: arguments in, exit code and text out. */
@Timeout(60)
@Tag("slow")
class MembersCommandTest {
  @TempDir Path temp;

  private final CommandRun run = new CommandRun();
  private final FakeAdmin nodes = new FakeAdmin();
  private Path file;

  @BeforeEach
  void start() throws IOException {
    StringBuilder text =
        new StringBuilder("cluster: c\ngroups:\n  - {name: g1, nodes: [n1, n2, n3]}\nnodes:\n");
    for (int node = 1; node <= 4; node++) {
      nodes.start(node);
      text.append(
          "  - {name: n%d, grpc: \"%s\", http: \"127.0.0.1:%d\"%s}\n"
              .formatted(node, nodes.address(node), node, node == 4 ? ", join: [g1]" : ""));
    }
    file = Files.writeString(temp.resolve("c.yaml"), text);
    nodes.lead(2, 5);
    nodes.members(List.of(1, 2, 3), List.of());
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  private int run(String... arguments) {
    List<String> all = new ArrayList<>(List.of("members"));
    all.addAll(List.of(arguments));
    all.addAll(List.of("--config", file.toString()));
    return run.run(all.toArray(String[]::new));
  }

  private static ChangeMembersProgress step(ChangeStage stage, String message) {
    return ChangeMembersProgress.newBuilder().setStage(stage).setMessage(message).build();
  }

  private static void end(
      StreamObserver<ChangeMembersProgress> progress, ChangeMembersProgress last) {
    progress.onNext(last);
    progress.onCompleted();
  }

  @Test
  void membersAreListedWithTheirPart() {
    nodes.members(List.of(1, 2, 3), List.of(4));
    assertThat(run()).isEqualTo(ExitCode.DONE);
    assertThat(run.out())
        .contains("g1     n1    voter", "g1     n2    leader", "g1     n4    learner");
    assertThat(run("list", "g1")).isEqualTo(ExitCode.DONE);
    assertThat(run("g1", "-o", "json")).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).contains("{\"node\":\"n4\",\"id\":4,\"part\":\"learner\"");
  }

  @Test
  void aGroupWithoutALeaderIsFive() {
    nodes.lead(0, 5);
    assertThat(run()).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.out()).contains("g1: 3 of 3 voters answer", "g1 takes no writes");
  }

  @Test
  void aNodeIsAddedStepByStep() {
    nodes.onChange((node, progress) -> {
      assertThat(node).isEqualTo(2);
      progress.onNext(step(ChangeStage.CHANGE_STAGE_ADDING_LEARNER, "node 4 becomes a learner"));
      progress.onNext(
          step(ChangeStage.CHANGE_STAGE_CATCHING_UP, "").toBuilder()
              .setMatchIndex(10)
              .setLastIndex(50)
              .build());
      nodes.members(List.of(1, 2, 3, 4), List.of());
      end(progress, step(ChangeStage.CHANGE_STAGE_DONE, "done"));
    });
    assertThat(run("add", "g1", "n4")).isEqualTo(ExitCode.DONE);
    assertThat(run.out())
        .containsSubsequence(
            "g1: n4 becomes a learner",
            "g1: n4 catches up with the leader's log: 10 of 50",
            "Done. The voters of g1 are n1 n2 n3 n4.",
            "4 voters tolerate the loss of 1, no more than 3 would");
    assertThat(nodes.changes.getFirst().getAdd())
        .isEqualTo(AddMember.newBuilder().setNode(4).setAddress(nodes.address(4)).build());
  }

  @Test
  void aNewMemberIsAskedAgainWhenTheFirstRequestTimesOut() {
    nodes.silentOnce.add(4);
    nodes.onChange((node, progress) -> {
      nodes.members(List.of(1, 2, 3, 4), List.of());
      end(progress, step(ChangeStage.CHANGE_STAGE_DONE, "done"));
    });
    assertThat(run("add", "g1", "n4")).isEqualTo(ExitCode.DONE);
  }

  @Test
  void whenLeadershipMovesTheNextLeaderIsAskedForTheSame() {
    nodes.onChange((node, progress) -> {
      if (node == 2) {
        nodes.lead(3, 6);
        end(progress, step(ChangeStage.CHANGE_STAGE_UNKNOWN, "leadership was lost"));
      } else {
        nodes.members(List.of(1, 2), List.of());
        end(progress, step(ChangeStage.CHANGE_STAGE_DONE, "done"));
      }
    });
    assertThat(run("remove", "g1", "n3")).isEqualTo(ExitCode.DONE);
    assertThat(nodes.changes).hasSize(2);
    assertThat(nodes.changes.get(1)).isEqualTo(nodes.changes.get(0));
  }

  @Test
  void whenTheLeaderDiesAndTheNextFinishedTheChangeItIsDone() {
    nodes.onChange((node, progress) -> {
      nodes.lead(1, 6);
      nodes.members(List.of(1, 2, 4), List.of());
      progress.onError(Status.UNAVAILABLE.asRuntimeException());
    });
    assertThat(run("replace", "g1", "n3", "n4")).isEqualTo(ExitCode.DONE);
    assertThat(nodes.changes).hasSize(1);
    assertThat(run.out()).contains("are n1 n2 n4.");
  }

  @Test
  void aNodeThatNoLongerLeadsSendsUsOn() {
    nodes.onChange((node, progress) -> {
      if (node == 2) {
        nodes.lead(1, 6);
        end(
            progress,
            step(ChangeStage.CHANGE_STAGE_NOT_APPLIED, "not the leader").toBuilder()
                .setLeader(1)
                .build());
      } else {
        nodes.members(List.of(1, 2), List.of());
        end(progress, step(ChangeStage.CHANGE_STAGE_DONE, "done"));
      }
    });
    assertThat(run("remove", "g1", "n3", "-o", "json")).isEqualTo(ExitCode.DONE);
    assertThat(run.out())
        .contains(
            "{\"group\":\"g1\",\"stage\":\"done\",\"voters\":[\"n1\",\"n2\"],\"learners\":[]}");
  }

  @Test
  void aRefusalIsOneAndSaysWhy() {
    nodes.onChange((node, progress) ->
        end(progress, step(ChangeStage.CHANGE_STAGE_NOT_APPLIED, "Another change is under way.")));
    assertThat(run("remove", "g1", "n3")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("g1: Another change is under way. Its members are unchanged.");
  }

  @Test
  void aNewcomerThatIsNotThereIsNotWaitedFor() {
    nodes.stop(4);
    assertThat(run("add", "g1", "n4")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err())
        .contains("n4 does not answer", "flotilla node n4 --join g1 --cluster " + file);
    assertThat(run("add", "g1", "n9", "--address", nodes.address(3))).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("is n3, not n9");
    assertThat(nodes.changes).isEmpty();
  }

  @Test
  void aWrongAddressOfARunningNodeGetsNoAdviceToStartIt() {
    nodes.stop(3);
    assertThat(run("add", "g1", "n4", "--address", nodes.address(3))).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("knows n4 at " + nodes.address(4)).doesNotContain("Start");
  }

  @Test
  void aFoundingMemberIsStartedWithoutJoinWhichItWouldReject() {
    nodes.stop(3);
    assertThat(run("add", "g1", "n3")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("flotilla node n3 --cluster " + file);
  }

  @Test
  void whatCanBeSeenToBeWrongIsRefusedHere() {
    assertThat(run("remove", "g1", "n4")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run.err()).contains("n4 is not a member of g1.", "Its members are n1 n2 n3.");
    assertThat(run("remove", "g9", "n1")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run("remove", "g1", "spare")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run("add", "g1", "n9")).isEqualTo(ExitCode.USAGE);
    assertThat(run("add", "g1", "n9", "--address", "nowhere")).isEqualTo(ExitCode.USAGE);
    assertThat(run("add", "g1", "n4", "--timeout", "soon")).isEqualTo(ExitCode.USAGE);
    assertThat(run("add", "g1")).isEqualTo(ExitCode.USAGE);
    assertThat(nodes.changes).isEmpty();
  }

  @Test
  void statusWatchAndVerifyLookAtTheSameNodes() {
    String config = "--config=" + file;
    assertThat(run.run("status", config)).isEqualTo(ExitCode.DONE);
    assertThat(run.out())
        .containsPattern("n2 +g1 +kv +leader")
        .contains("Every group takes writes");
    assertThat(run.run("watch-cluster", "--count", "1", "-o", "json", config))
        .isEqualTo(ExitCode.DONE);
    assertThat(run.out())
        .contains(
            "\"groupsWithoutLeader\":[],\"findings\":[],\"hotSlots\":[],\"locks\":[],\"quotas\":[],\"balancers\":[],\"changes\":[]}");
    assertThat(run.run("verify", config)).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).contains("All replicas have the same state.");
    assertThat(run.run("verify", "-o", "json", config)).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).contains("{\"groups\":[{\"group\":\"g1\",\"same\":[\"n1\",");
  }

  @Test
  void aGroupNobodyLeadsIsGivenUp() throws Exception {
    nodes.lead(0, 5);
    MembersCommand members = new MembersCommand(run.terminal, Duration.ofMillis(300));
    assertThat(run.run(members, "remove", "g1", "n3", "--config", file.toString()))
        .isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err())
        .contains("g1: the group has no leader.", "repeat the command to continue");
    assertThat(nodes.changes).isEmpty();
  }
}
