package dev.flotilla.balancer.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.membership.TestBalancers.Instance;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.level.Levels;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BalancerMembershipTest {
  private final TestBalancers balancers = new TestBalancers();

  @Test
  void aDeadMasterIsReplacedWhenItsLeaseExpiresAndThereIsNoFailback() {
    Instance b1 = balancers.start("b1", "m");
    Instance b2 = balancers.start("b2", "m");
    balancers.pass(10_000);
    long epoch = b2.membership.roster().epochOf("m");
    b1.kill();
    balancers.pass(1_900);
    assertThat(b2.master("m")).isEqualTo("b1");
    balancers.pass(700);
    assertThat(b2.states()).containsExactly("b1 down", "b2 up");
    assertThat(b2.membership.roster().epochOf("m")).isGreaterThan(epoch);

    Instance again = balancers.start("b1", "m");
    balancers.pass(10_000);
    assertThat(again.master("m")).isEqualTo("b2");
    assertThat(b2.switches).containsExactly("b1>b2");
  }

  @Test
  void aMasterOnASilentHostIsReplacedWithoutAWholeLeaseAfterTheElection() {
    Instance b1 = balancers.start("b1", "m");
    Instance b2 = balancers.start("b2", "m");
    b1.cutOff = true;
    silenceTheLeaderOfMetaOn("b1");
    balancers.pass(1_600);
    assertThat(b2.switches).containsExactly("b1>b2");

    b1.cutOff = false;
    balancers.pass(10_000);
    assertThat(b2.states()).containsExactly("b1 up", "b2 up");
    assertThat(b2.switches).containsExactly("b1>b2");
  }

  @Test
  void aMasterThatRenewsItsLeaseOutlivesTheNodeOnItsHost() {
    balancers.start("b1", "m");
    Instance b2 = balancers.start("b2", "m");
    var before = b2.membership.statuses();
    silenceTheLeaderOfMetaOn("b1");
    balancers.pass(10_000);
    assertThat(b2.membership.statuses()).isEqualTo(before);
  }

  private void silenceTheLeaderOfMetaOn(String host) {
    balancers.silentHosts.add(host);
    balancers.meta.trouble(LocalKeyspace.Trouble.SILENT);
    balancers.pass(1_500);
    balancers.meta.elect();
    balancers.meta.trouble(LocalKeyspace.Trouble.NONE);
  }

  @Test
  void aStoppingMasterHandsOverAtOnceToABalancerWithThatName() {
    Instance b1 = balancers.start("b1", "m");
    Instance plain = balancers.start("b2");
    Instance b3 = balancers.start("b3", "m");
    b1.stop();
    assertThat(b1.switches).isEqualTo(b3.switches).containsExactly("b1>b3");
    assertThat(plain.states()).containsExactly("b1 stopped", "b2 up", "b3 up");
  }

  @Test
  void newBalancersTakeTheirShareOfSeveralNames() {
    balancers.start("b2").kill();
    balancers.start("b3", "x", "y", "z").stop();
    Instance b1 = balancers.start("b1", "x", "y", "z");
    balancers.start("b2", "x", "y", "z");
    balancers.start("b3", "x", "y", "z");
    assertThat(Stream.of("x", "y", "z").map(b1::master))
        .containsExactlyInAnyOrder("b1", "b2", "b3");
  }

  @Test
  void whileMetaHasNoLeaderOldAndNewBalancersReportTheLastMaster() {
    Instance b1 = balancers.start("b1", "m");
    balancers.meta.trouble(LocalKeyspace.Trouble.NO_LEADER);
    Instance b2 = balancers.start("b2", "m");
    balancers.pass(10_000);
    assertThat(List.of(b1.master("m"), b2.master("m"))).containsOnly("b1");
    assertThat(b1.membership.isIsolated()).isFalse();
  }

  @Test
  void aDeadBalancerIsForgottenOnlyIfItHasNoNameOrIsRemoved() {
    Instance b1 = balancers.start("b1");
    balancers.start("b2").kill();
    balancers.start(TestBalancers.record("pod").setNamed(false)).kill();
    balancers.pass(590_000);
    assertThat(b1.states()).containsExactly("b1 up", "b2 down", "pod down");
    balancers.pass(30_000);
    assertThat(b1.states()).containsExactly("b1 up", "b2 down");

    CompletableFuture<Void> running = b1.membership.remove("b1");
    CompletableFuture<Void> dead = b1.membership.remove("b2");
    balancers.pass(20);
    assertThat(running.exceptionNow()).hasMessageContaining("still runs");
    assertThat(dead).isCompleted();
    assertThat(b1.states()).containsExactly("b1 up");
  }

  @Test
  void aRenamedBalancerReplacesItsOldRecord() {
    balancers.start("old").stop();
    assertThat(balancers.start(TestBalancers.record("old").setName("new")).states())
        .containsExactly("new up");
  }

  @Test
  void ofTwoProcessesWithOneNameTheLaterStaysRegistered() {
    Instance first = balancers.start("b1", "m");
    Instance second = balancers.start(TestBalancers.record("b1", "m").setRedis("other:6379"));
    balancers.pass(10_000);
    assertThat(first.switches).hasSize(1);
    first.stop();
    assertThat(second.membership.master("m").getRedis()).isEqualTo("other:6379");
  }

  @Test
  void nothingIsWrittenBelowTheMinimumLevel() {
    balancers.level = Levels.MINIMUM - 1;
    Instance b1 = balancers.start("b1", "m");
    balancers.pass(5_000);
    assertThat(balancers.meta.requests()).noneMatch(MvccRequest.Execute.class::isInstance);
    balancers.level = Levels.MINIMUM;
    balancers.pass(200);
    assertThat(b1.membership.roster().master("m")).isPresent();
  }

  @Test
  void afterRandomFaultsTheSurvivorsAgreeOnLiveMastersAndHaveAnnouncedThem() {
    for (int seed = 0; seed < 40; seed++) {
      TestBalancers world = new TestBalancers(seed);
      world.maxDelayMillis = 150;
      world.silentHosts.add("b" + seed % 8);
      Random random = new Random(seed);
      Map<String, Instance> running = new TreeMap<>();
      for (int step = 0; step < 25; step++) {
        injectFault(world, running, random);
        world.pass(random.nextInt(3_000));
      }
      world.meta.trouble(LocalKeyspace.Trouble.NONE);
      running.values().forEach(BalancerMembershipTest::heal);
      Instance witness = world.start("b9", "m");
      running.put("b9", witness);
      world.pass(10_000);

      String master = witness.master("m");
      assertThat(running).as("seed %d", seed).containsKey(master);
      assertThat(running.values())
          .as("seed %d", seed)
          .allSatisfy(each -> {
            assertThat(each.master("m")).isEqualTo(master);
            assertThat(each.switches.reversed().stream().limit(1))
                .allMatch(last -> last.endsWith(master));
            assertThat(each.membership.roster().alive()).hasSameSizeAs(running.keySet());
          });
    }
  }

  private static void injectFault(
      TestBalancers world, Map<String, Instance> running, Random random) {
    String name = "b" + random.nextInt(4);
    Instance victim = running.computeIfAbsent(name, _ -> world.start(name, "m"));
    switch (random.nextInt(9)) {
      case 0 -> running.remove(name).kill();
      case 1 -> running.remove(name).stop();
      case 2 -> victim.frozen = true;
      case 3 -> victim.cutOff = true;
      case 4 ->
          world.meta.trouble(
              random.nextBoolean()
                  ? LocalKeyspace.Trouble.NO_LEADER
                  : LocalKeyspace.Trouble.ANSWERS_LOST);
      case 5 -> {
        var _ = victim.membership.failOver("m");
      }
      default -> {
        heal(victim);
        world.meta.trouble(LocalKeyspace.Trouble.NONE);
      }
    }
  }

  private static void heal(Instance instance) {
    instance.frozen = false;
    instance.cutOff = false;
  }
}
