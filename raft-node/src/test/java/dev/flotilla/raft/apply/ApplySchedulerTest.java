package dev.flotilla.raft.apply;

import static dev.flotilla.raft.apply.ApplyScheduler.MAX_WAIT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.env.ManualClock;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Tests the scheduler on one thread. A worker runs only when it was woken or its deadline has
 * passed. To simulate blocking, a group runs the other workers from within its own time slice.
 */
final class ApplySchedulerTest {
  private static final long STEP_NANOS = MAX_WAIT_NANOS / 10;
  private static final long NEVER = Long.MAX_VALUE;

  private final ManualClock clock = new ManualClock();
  private final AtomicLong busyNanos = new AtomicLong();
  private final List<Runner> runners = new ArrayList<>();
  private ApplyScheduler scheduler = start(4);

  private final class Runner {
    final ApplyExecutor.Worker worker;
    long dueNanos = NEVER;
    boolean woken;
    boolean inPass;
    int passes;

    Runner(ApplyExecutor.Worker worker) {
      this.worker = worker;
      worker.onWork(() -> woken = true);
    }

    void runWhileDue() {
      while (!inPass && (woken || clock.nanoTime() >= dueNanos)) {
        woken = false;
        inPass = true;
        passes++;
        long nanos = worker.pass();
        inPass = false;
        dueNanos = nanos == NEVER ? NEVER : clock.nanoTime() + nanos;
      }
    }
  }

  /** A fake group that replies to each request in its next time slice. */
  private final class Group implements ClientChannel {
    final ReplyOutbox replies = new ReplyOutbox();
    final Runnable signal = scheduler.register(this::turn, replies);
    Runnable duringTurn = () -> {};
    long againNanos = NEVER;
    boolean running;
    int turns;
    int asked;
    int answered;
    int flushed;

    void ask() {
      asked++;
      signal.run();
    }

    long turn() {
      assertThat(running).as("two workers in one group").isFalse();
      running = true;
      turns++;
      int taken = asked;
      duringTurn.run();
      while (answered < taken) {
        replies.answer(
            new ClientCall(this, 1, 1, ClientCall.Kind.COMMAND, ByteString.EMPTY, NEVER, 0),
            Reply.newBuilder());
      }
      running = false;
      return againNanos;
    }

    @Override
    public void reply(Reply reply) {
      answered++;
    }

    @Override
    public void flush() {
      flushed = answered;
    }
  }

  private ApplyScheduler start(int workers) {
    ApplyScheduler started = new ApplyScheduler(workers, clock, busyNanos);
    runners.clear();
    started.workers().forEach(worker -> runners.add(new Runner(worker)));
    return started;
  }

  private void runNow() {
    do {
      runners.forEach(Runner::runWhileDue);
    } while (runners.stream().anyMatch(runner -> runner.woken && !runner.inPass));
  }

  private void run(long nanos) {
    runNow();
    for (long passed = 0; passed < nanos; passed += STEP_NANOS) {
      clock.advanceNanos(STEP_NANOS);
      runNow();
    }
  }

  @Test
  void oneBusyGroupWakesOneWorker() {
    Group group = new Group();
    group.duringTurn =
        () -> {
          run(3 * MAX_WAIT_NANOS);
          if (group.asked < 10) {
            group.ask();
          }
        };
    group.ask();
    runNow();
    assertThat(group.flushed).isEqualTo(10);
    assertThat(runners).filteredOn(runner -> runner.passes > 0).hasSize(1);
  }

  @Test
  void quickGroupsShareOneWorkerAndThenAllWorkersRest() {
    for (int i = 0; i < 100; i++) {
      new Group().ask();
    }
    run(2 * ApplyScheduler.WATCHDOG_LINGER_NANOS);
    assertThat(runners.getFirst().passes).isEqualTo(101);
    assertThat(runners).filteredOn(runner -> runner.passes > 0).hasSize(2);
    assertThat(runners).allMatch(runner -> runner.dueNanos == NEVER);
  }

  @Test
  void aQuarterOfTheWorkersStartAtOnce() {
    scheduler = start(16);
    for (int i = 0; i < 4; i++) {
      new Group().ask();
      assertThat(runners).filteredOn(runner -> runner.woken).hasSize(i + 1);
    }
    new Group().ask();
    assertThat(runners).filteredOn(runner -> runner.woken).hasSize(4);
  }

  @Test
  void aBlockedGroupDelaysTheRepliesBeforeItAndTheGroupsBehindItOnce() {
    Group before = new Group();
    Group blocked = new Group();
    Group behind = new Group();
    blocked.duringTurn =
        () -> {
          run(MAX_WAIT_NANOS - STEP_NANOS);
          assertThat(before.flushed + behind.flushed).isZero();
          run(STEP_NANOS);
          assertThat(List.of(before.flushed, behind.flushed)).containsOnly(1);
          behind.ask();
          runNow();
          assertThat(behind.flushed).isEqualTo(2);
        };
    List.of(before, blocked, behind).forEach(Group::ask);
    runNow();
    assertThat(blocked.flushed).isEqualTo(1);
    assertThat(busyNanos).as("parallel turns count once").hasValue(MAX_WAIT_NANOS);
  }

  @Test
  void aGroupGetsItsLaterTurnWhileAnotherBlocks() {
    Group timed = new Group();
    Group blocked = new Group();
    timed.againNanos = 100 * MAX_WAIT_NANOS;
    blocked.duringTurn =
        () -> {
          run(100 * MAX_WAIT_NANOS - STEP_NANOS);
          assertThat(timed.turns).isEqualTo(1);
          run(STEP_NANOS);
          assertThat(timed.turns).isEqualTo(2);
        };
    timed.ask();
    runNow();
    blocked.ask();
    runNow();
    assertThat(blocked.flushed).isEqualTo(1);
  }

  @Test
  void underAnyScheduleNoGroupRunsTwiceAtOnceAndNoRequestIsLost() {
    for (int seed = 0; seed < 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      scheduler = start(2 + random.nextInt(8));
      List<Group> groups = new ArrayList<>();
      int[] steps = {200};
      Runnable something =
          () -> {
            while (random.nextInt(3) > 0 && steps[0]-- > 0) {
              switch (random.nextInt(3)) {
                case 0 -> groups.get(random.nextInt(groups.size())).ask();
                case 1 -> runners.get(random.nextInt(runners.size())).runWhileDue();
                default -> clock.advanceNanos(random.nextLong(MAX_WAIT_NANOS));
              }
            }
          };
      for (int i = random.nextInt(6); i >= 0; i--) {
        groups.add(new Group());
        groups.getLast().duringTurn = something;
      }
      while (steps[0] > 0) {
        something.run();
      }
      runNow();
      assertThat(groups).as("seed " + seed).allMatch(group -> group.flushed == group.asked);
    }
  }
}
