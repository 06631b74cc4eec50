package dev.flotilla.balancer.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.LoadTable.Subject;
import dev.flotilla.control.load.LoadTable.Sums;
import dev.flotilla.proto.load.v1.LoadKind;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LoadCounterTest {
  private static final long SECOND = 1_000_000_000L;
  private static final SlotTable SLOTS = new NoGroups().slots();

  private final LoadCounter counter = new LoadCounter(new Random(1), 0);
  private final Random random = new Random(2);
  private final ByteString[] ordinary =
      IntStream.range(0, 50_000)
          .mapToObj(i -> ByteString.copyFromUtf8("key" + i))
          .toArray(ByteString[]::new);

  private static Sums key(LoadTable table, String name) {
    return table.row(LoadKind.LOAD_KIND_KEY, Subject.named(name));
  }

  @Test
  void aLightLoadIsCountedExactlyAndForgottenAfterTenSeconds() {
    FakeOperation once = new FakeOperation("a");
    counter.onOperationEnd(once);
    counter.collect(SLOTS, 2 * SECOND);

    assertThat(key(counter.window(), "a").calls).isEqualTo(0.5);
    assertThat(key(counter.window(), "a").bytes).isEqualTo(10);

    for (int second = 3; second <= 12; second++) {
      counter.collect(SLOTS, second * SECOND);
    }
    assertThat(counter.window().rows(LoadKind.LOAD_KIND_KEY)).isEmpty();
    assertThat(counter.total(CallerProtocol.REDIS).calls(false, OperationOutcome.OK)).isEqualTo(1);
  }

  @Test
  void aHeavyLoadIsEstimatedWithinFivePercent() {
    FakeOperation hot = new FakeOperation("hot");
    hot.user = "anna";
    FakeOperation large = new FakeOperation("large");
    large.bytes = 1 << 20;
    FakeOperation script = new FakeOperation("jobs").taking(900, LatencyPhase.COMPUTING);
    script.script = "abc";
    FakeOperation other = new FakeOperation("");
    for (int second = 1; second <= 10; second++) {
      for (int i = 0; i < 100_000; i++) {
        other.key = ordinary[random.nextInt(ordinary.length)];
        counter.onOperationEnd(
            i % 10 == 0 ? hot : i % 10_000 == 1 ? large : i == 2 ? script : other);
      }
      counter.collect(SLOTS, second * SECOND);
    }

    LoadTable window = counter.window();
    assertThat(window.total().calls).isCloseTo(100_000, withinPercentage(0.001));
    assertThat(key(window, "hot").calls).isCloseTo(10_000, withinPercentage(5));
    assertThat(window.row(LoadKind.LOAD_KIND_USER, Subject.named("anna")).calls)
        .isCloseTo(10_000, withinPercentage(5));
    assertThat(window.row(LoadKind.LOAD_KIND_GROUP, Subject.ofGroup(1)).calls)
        .isCloseTo(100_000, withinPercentage(5));
    assertThat(key(window, "large").bytes).isCloseTo(10 << 20, withinPercentage(5));
    assertThat(window.row(LoadKind.LOAD_KIND_SCRIPT, Subject.named("abc")).calls)
        .isCloseTo(1, withinPercentage(5));
  }

  @Test
  void countingAllocatesNothing() {
    FakeOperation get = new FakeOperation("a");
    Runnable second = () -> IntStream.range(0, 100_000).forEach(_ -> counter.onOperationEnd(get));
    for (int i = 1; i <= 4; i++) {
      second.run();
      counter.collect(SLOTS, i * SECOND);
    }
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    second.run();

    assertThat(threads.getCurrentThreadAllocatedBytes() - before)
        .as("less than a byte for each")
        .isLessThan(100_000);
  }

  @Test
  void noOperationIsLostBetweenThreadsAndCollections() throws InterruptedException {
    Runnable work =
        () ->
            IntStream.range(0, 20_000).forEach(_ -> counter.onOperationEnd(new FakeOperation("a")));
    List<Thread> threads =
        IntStream.range(0, 40)
            .mapToObj(i -> (i % 10 == 0 ? Thread.ofVirtual() : Thread.ofPlatform()).start(work))
            .toList();
    for (Thread thread : threads) {
      thread.join();
      counter.collect(SLOTS, System.nanoTime());
    }

    assertThat(counter.total(CallerProtocol.REDIS).calls(false, OperationOutcome.OK))
        .isEqualTo(800_000);
  }
}
