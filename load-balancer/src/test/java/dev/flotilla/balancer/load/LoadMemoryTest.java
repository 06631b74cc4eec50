package dev.flotilla.balancer.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.control.load.SlowEntries;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class LoadMemoryTest {
  private static long usedHeap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  @Test
  void tenMillionKeysOfTenThousandUsersTakeAFewMebibytes() {
    long before = usedHeap();
    LoneLoad lone = new LoneLoad(new NoGroups());
    lone.load
        .slowLogSettings()
        .change(settings -> settings.setMaxEntries(SlowEntries.MAX_ENTRIES))
        .join();
    String padding = "x".repeat(4_000);
    long most = 0;
    for (int i = 1; i <= 10_000_000; i++) {
      FakeOperation operation = new FakeOperation(i % 100 == 0 ? i + padding : "key" + i);
      operation.user = "user" + i % 10_000;
      operation.script = i % 7 == 0 ? "script" + i : null;
      lone.load.onOperationEnd(
          i % 100 == 0 ? operation.taking(500, LatencyPhase.READING) : operation);
      if (i % 250_000 == 0) {
        most = i % 2_000_000 == 0 ? Math.max(most, usedHeap() - before) : most;
        lone.passSecond();
      }
    }

    assertThat(most).isLessThan(12 << 20);
    assertThat(lone.load.counter.window().toProto().getSerializedSize()).isLessThan(128 << 10);
    assertThat(lone.load.top(Permissions.ALL, 1).join().total().calls()).isEqualTo(250_000);
    assertThat(lone.load.fetchSlowLog().join().entries()).hasSize(SlowEntries.MAX_ENTRIES);
  }
}
