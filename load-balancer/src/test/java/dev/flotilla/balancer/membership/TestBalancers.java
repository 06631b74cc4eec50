package dev.flotilla.balancer.membership;

import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.etcd.ManualEnvironment;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.proto.control.v1.BalancerRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The memberships of several balancers around a real state machine for {@code meta}, in simulated
 * time.
 */
public final class TestBalancers {
  private static final int STEP_MILLIS = 10;
  private static final long MILLI = 1_000_000;

  public final LocalKeyspace meta = new LocalKeyspace();
  public volatile int level = Levels.NEWEST;

  /** Each request, and each answer, takes a random time below this. */
  int maxDelayMillis = 1;

  /** The hosts whose nodes answer no balancer. */
  final Set<String> silentHosts = new HashSet<>();

  private final List<Instance> instances = new ArrayList<>();
  private final Random random;
  private long nowMillis = 1;

  public TestBalancers() {
    this(1);
  }

  TestBalancers(long seed) {
    random = new Random(seed);
  }

  /** One run of a balancer's process. */
  public final class Instance implements MvccService {
    public final BalancerMembership membership;
    public volatile boolean cutOff;
    boolean frozen;
    final List<String> switches = new ArrayList<>();

    private final ManualEnvironment time = new ManualEnvironment();
    private final RouterEnvironment environment;

    private Instance(BalancerRecord self) {
      RouterEnvironment manual = time.environment(random.nextLong());
      // Synchronized because a Redis port's event loop also sets timers.
      environment =
          new RouterEnvironment(
              manual.ticker(),
              (delay, task) -> {
                synchronized (TestBalancers.this) {
                  return manual.timer().after(delay, task);
                }
              },
              manual.random());
      membership =
          new BalancerMembership(
              store(this, environment),
              self,
              () -> level,
              () -> !cutOff,
              address -> silentHosts.contains(address.replace(":8080", "")),
              environment,
              () -> nowMillis);
      membership.onSwitch(
          change -> switches.add(change.from().getBalancer() + ">" + change.to().getBalancer()));
    }

    @Override
    public CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions options) {
      CompletableFuture<MvccAnswer> answer = new CompletableFuture<>();
      transmit(() ->
          meta.execute(request, options)
              .thenAccept(result -> transmit(() -> answer.complete(result))));
      environment
          .timer()
          .after(
              2_000 * MILLI,
              () ->
                  answer.complete(
                      new KvAnswer.Failed(
                          LocalKeyspace.GROUP,
                          1,
                          FailureCode.TIMEOUT,
                          OutcomeCode.UNKNOWN,
                          "timeout")));
      return answer;
    }

    private void transmit(Runnable arrival) {
      if (!cutOff) {
        environment.timer().after(random.nextInt(maxDelayMillis) * MILLI, arrival);
      }
    }

    public void kill() {
      instances.remove(this);
    }

    public void stop() {
      var _ = membership.leave();
      pass(STEP_MILLIS + 8 * maxDelayMillis);
      kill();
    }

    String master(String name) {
      return membership.master(name).getBalancer();
    }

    List<String> states() {
      return membership.statuses().stream().map(each -> each.name() + " " + each.state()).toList();
    }
  }

  public static MetaStore store(MvccService service, RouterEnvironment environment) {
    GroupView group =
        new GroupView(
            LocalKeyspace.GROUP,
            GroupView.META,
            GroupKind.MVCC,
            List.of(new GroupView.Member(1, "n1:7001")));
    return MetaStore.of(List.of(group), service, environment).orElseThrow();
  }

  /** Returns the record of a balancer that uses its name as its host name. */
  public static BalancerRecord.Builder record(String name, String... masters) {
    return BalancerRecord.newBuilder()
        .setName(name)
        .setNamed(true)
        .setHttp(name + ":8080")
        .setRedis(name + ":6379")
        .setRedisSentinel(name + ":26379")
        .addAllMasters(List.of(masters));
  }

  public Instance start(String name, String... masters) {
    return start(record(name, masters));
  }

  public Instance start(BalancerRecord.Builder self) {
    Instance instance = new Instance(self.setRunId("%040x".formatted(nowMillis)).build());
    instances.add(instance);
    instance.membership.start();
    pass(2 * STEP_MILLIS);
    return instance;
  }

  public synchronized void pass(long millis) {
    for (long left = millis; left > 0; left -= STEP_MILLIS) {
      nowMillis += STEP_MILLIS;
      meta.pass(STEP_MILLIS);
      instances.stream()
          .filter(each -> !each.frozen)
          .forEach(each -> each.time.pass(STEP_MILLIS * MILLI));
    }
  }
}
