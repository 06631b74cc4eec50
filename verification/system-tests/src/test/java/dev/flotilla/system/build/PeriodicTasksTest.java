package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.flotilla.client.routing.RouterEnvironment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that periodic work uses {@code PeriodicTask}, so that it cannot stop or fail silently. A
 * class does periodic work if it schedules at a fixed rate or delay, re-arms a timer from that
 * timer's task, or starts a thread and sleeps.
 */
final class PeriodicTasksTest {
  private static final Pattern GENERATED = Pattern.compile(".*/proto/\\w+/v1/.*");
  private static final String MECHANISM = "dev.flotilla.common.task.PeriodicTask";

  private static final Pattern PERIOD =
      Pattern.compile(".*\\.schedule(AtFixedRate|WithFixedDelay)|java\\.util\\.Timer\\..*");
  private static final Pattern TIMER =
      Pattern.compile(
          ".*(Timer|Timers|TaskLoop|KeyspaceCalls)\\.(after|retry|retrySince)"
              + "|(java|io\\.netty)\\..*\\.(schedule|delayedExecutor)");
  private static final Pattern THREAD =
      Pattern.compile("java\\.lang\\.Thread\\.(<init>|ofVirtual|ofPlatform|startVirtualThread)");
  private static final Pattern SLEEP = Pattern.compile("java\\..*\\.(sleep|parkNanos)");

  private static final String ONE_CALL = "serves one call, whose caller learns of its end";

  /** The classes exempt from the rule, each with the reason why it cannot fail silently. */
  private static final Map<String, String> EXEMPT =
      Map.ofEntries(
          Map.entry("PollingThread", "a failure ends the process, with its reason"),
          Map.entry("AcceptQueue", "polls only during a storm, and goes on after a failure"),
          Map.entry("Request", "times one large gRPC request, and ends with it"),
          Map.entry("AdmissionQueue", "logs a request's failure, and goes on with the others"),
          Map.entry("BalancerServer", "checks a few times when to start what a request starts too"),
          Map.entry("CachedStore", "reads ask the cluster while its watch proves nothing"),
          Map.entry("Call", "waits for the balancers' answers until one deadline"),
          Map.entry(
              "KeyLease", "a renewal that stops makes its holder lose the lock, and tells it"),
          Map.entry("RangeLock", "a renewal that stops ends the lease, which fails the attempt"),
          Map.entry("ClusterDriver", "HealthMonitor's task repeats its rounds"),
          Map.entry("ConnectionLoop", "logs a connection's failure, and goes on with the others"),
          Map.entry("Delivery", "ends at a deadline, and LockResolver finishes what it leaves"),
          Map.entry("ForgetQueue", "postpones one batch, and LockResolver finishes what it leaves"),
          Map.entry("FreezePermit", "only completes futures"),
          Map.entry("GroupCommit", "postpones one batch, which has a timeout of its own"),
          Map.entry("NodeClient", "logs a handler's bug, and each request sets the timer again"),
          Map.entry("OpenArchive", "sleeps between the attempts of one call, which then fails"),
          Map.entry("PeerDialer", "status names a peer that is not reached"),
          Map.entry("RedisPort", "runs a PeriodicTask, on a schedule that it must cancel"),
          Map.entry("Discovery", ONE_CALL),
          Map.entry("EpochRound", ONE_CALL),
          Map.entry("GroupWatch", ONE_CALL),
          Map.entry("HttpConnection", ONE_CALL),
          Map.entry("LeaderObserver", ONE_CALL),
          Map.entry("LeaseRenewals", "a failure goes to the callers of that command alone"),
          Map.entry("LineProtocol", ONE_CALL),
          Map.entry("LockQueues", "logs a key that it gives up, which ends with its lease"),
          Map.entry("LockWaiter", ONE_CALL),
          Map.entry("LoopShare", "only lets a cache grow back, and its gauge shows whether it has"),
          Map.entry("Poller", ONE_CALL),
          Map.entry("RefusedPipeline", "ticks only until one pipeline has ended"),
          Map.entry("RouteCall", ONE_CALL),
          Map.entry("Router", "waits for the level until the deadline of one call"),
          Map.entry("SpaceReclaimer", ONE_CALL),
          Map.entry(
              "SizeScanScheduler",
              "a failure goes to the caller of that walk, and the next has its turn"),
          Map.entry("WatchStream", ONE_CALL));

  @Test
  void allPeriodicWorkUsesPeriodicTaskUnlessExempt() {
    Stream<JavaClass> product =
        new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(file -> !file.matches(GENERATED))
                .importPackages(
                    Stream.of(
                            "backup",
                            "balancer",
                            "client",
                            "common",
                            "control",
                            "kv",
                            "launcher",
                            "mvcc",
                            "raft",
                            "server",
                            "spring")
                        .map(name -> "dev.flotilla." + name)
                        .toList())
                .stream();
    assertThat(product.filter(PeriodicTasksTest::isBare).map(JavaClass::getSimpleName))
        .containsExactlyInAnyOrderElementsOf(EXEMPT.keySet());
  }

  @Test
  void everyKindOfHandWrittenPeriodicTaskIsDetected() {
    assertThat(new ClassFileImporter().importClasses(Scheduled.class, Timed.class, Looping.class))
        .hasSize(3)
        .allMatch(PeriodicTasksTest::isBare);
  }

  private static boolean isBare(JavaClass type) {
    if (type.getName().equals(MECHANISM)) {
      return false;
    }
    boolean repeats =
        (uses(type, THREAD) && uses(type, SLEEP))
            || type.getCodeUnits().stream()
                .anyMatch(method -> uses(method, TIMER) && reachesItself(method));
    return uses(type, PERIOD)
        || (repeats && !uses(type, Pattern.compile(Pattern.quote(MECHANISM) + "\\..*")));
  }

  private static boolean uses(JavaClass type, Pattern target) {
    return type.getCodeUnits().stream().anyMatch(method -> uses(method, target));
  }

  private static boolean uses(JavaCodeUnit method, Pattern target) {
    return method.getAccessesFromSelf().stream()
        .map(access -> access.getTargetOwner().getName() + "." + access.getName())
        .anyMatch(target.asMatchPredicate());
  }

  /**
   * Returns whether the method reaches itself through calls, lambdas and method references within
   * its class.
   */
  private static boolean reachesItself(JavaCodeUnit start) {
    Set<JavaCodeUnit> reached = new HashSet<>();
    Deque<JavaCodeUnit> open = new ArrayDeque<>(Set.of(start));
    while (!open.isEmpty()) {
      for (JavaAccess<?> access : open.pop().getAccessesFromSelf()) {
        if (access.getTargetOwner().equals(start.getOwner())
            && access.getTarget().resolveMember().orElse(null) instanceof JavaCodeUnit next
            && reached.add(next)) {
          open.push(next);
        }
      }
    }
    return reached.contains(start);
  }

  record Scheduled(ScheduledExecutorService executor) {
    void start(Runnable work) {
      var _ = executor.scheduleAtFixedRate(work, 1, 1, TimeUnit.SECONDS);
    }
  }

  record Timed(RouterEnvironment.Timer timer, Runnable work) {
    void start() {
      timer.after(1, this::tick);
    }

    void tick() {
      work.run();
      start();
    }
  }

  record Looping(Runnable work) {
    void start() {
      Thread.ofVirtual().start(work);
    }

    void pause() throws InterruptedException {
      Thread.sleep(Duration.ofSeconds(1));
    }
  }
}
