package dev.flotilla.control.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.operations.RefusedChange.Kind;
import dev.flotilla.proto.admin.v1.Role;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@code sites} setting, its effect on other cluster operations, and the reported site
 * status.
 */
class SiteOperationsTest {
  private static final ChangeOptions NOW = ChangeOptions.DEFAULT;

  /** g1 and meta are on n1 to n3, and g2 on n4, n5 and n1. */
  private final FakeCluster cluster = new FakeCluster(2, 5);

  private final ClusterOperations operations = cluster.operations;

  @BeforeEach
  void giveZones() {
    List<String> zones = List.of("east", "central", "west", "east", "central");
    IntStream.rangeClosed(1, 5).forEach(node -> register(node, zones.get(node - 1)));
  }

  private void register(int node, String zone) {
    operations.register(FakeCluster.node(node).toBuilder().setZone(zone).build()).join();
  }

  private CompletableFuture<PlacementReport> set(String sites) {
    return operations.setPlacement(Map.of("sites", sites), false);
  }

  private CompletableFuture<ChangeResult> add(String name, String... nodes) {
    return operations.addGroup(new NewGroup(name, "kv", 0, List.of(nodes)), NOW);
  }

  private List<Site> sites() {
    return operations.overview().join().sites();
  }

  private void assertRefused(Supplier<CompletableFuture<?>> change, Kind kind, String reason) {
    long before = cluster.state.revision();
    assertThatThrownBy(() -> change.get().join())
        .cause()
        .isInstanceOfSatisfying(RefusedChange.class, e -> assertThat(e.kind()).isEqualTo(kind))
        .hasMessageContaining(reason);
    assertThat(cluster.state.revision()).isEqualTo(before);
  }

  @Test
  void theSettingIsStoredOnceAndClearedWithoutATrace() {
    assertThat(sites()).isEmpty();
    assertThat(set(" west, east,central").join().settings())
        .containsEntry("sites", "west,east,central");
    assertThat(set("west,east,central").join().changed()).isFalse();
    assertThat(sites()).map(Site::name).containsExactly("west", "east", "central");

    assertThat(set("").join().summary()).isEqualTo("Set sites to nothing.");
    assertThat(cluster.state.placement().getSettingsList()).isEmpty();
    assertThat(sites()).isEmpty();
  }

  @Test
  void aListThatDoesNotFitTheNodesIsRefused() {
    for (String wrong :
        List.of("east", "east,east,west", "east,,west", "east,west,", "east west")) {
      assertRefused(() -> set(wrong), Kind.INVALID, "sites: expected from 2 to 16 different zones");
    }
    assertRefused(() -> set("east,central,wets"), Kind.CONFLICT, "No node is in the zone wets");
    assertRefused(() -> set("east,central"), Kind.CONFLICT, "n3 is in the zone west");
    register(6, "");
    assertRefused(() -> set("east,central,west"), Kind.CONFLICT, "n6 names no zone");

    operations.removeNode("n6", NOW).join();
    assertThat(set("east,central,west").join().changed()).isTrue();
  }

  @Test
  void theStatusSaysWhatTheLossOfEachSiteWouldDoNow() {
    set("east,central,west").join();
    assertThat(sites())
        .containsExactly(
            new Site("east", true, List.of("n1", "n4"), 2, 3, false, List.of("g2"), List.of("g2")),
            new Site("central", true, List.of("n2", "n5"), 2, 0, true, List.of(), List.of()),
            new Site("west", true, List.of("n3"), 1, 0, true, List.of(), List.of()));

    cluster.down.add(3);
    assertThat(sites().get(1).stoppedByLoss()).containsExactly("g1", "meta");
    assertThat(sites().get(1).majorityOf()).isEmpty();
    assertThat(sites().get(2).survivesLoss()).isTrue();
  }

  /** The link from east to central is down, and the caller, in west, reaches both. */
  @Test
  void aVoterCutOffFromItsLeaderDoesNotCountTowardsThatLeadersQuorum() {
    set("east,central,west").join();
    cluster.troubles.put(
        2,
        status ->
            status
                .getReplicasBuilderList()
                .forEach(replica -> replica.setRole(Role.ROLE_CANDIDATE).clearLeader()));

    assertThat(sites().get(2).stoppedByLoss()).containsExactly("g1", "meta");
    assertThat(sites().get(0).stoppedByLoss()).as("n2 and n3 would elect").containsExactly("g2");
  }

  @Test
  void aNodeThatJoinsInAnotherZoneIsShownAndGetsNoGroupUntilItsZoneIsListed() {
    set("east,central,west").join();
    register(6, "south");

    assertThat(sites().getLast())
        .isEqualTo(new Site("south", false, List.of("n6"), 1, 0, true, List.of(), List.of()));
    assertThat(add("g3").join().nodes()).containsExactly("n3", "n4", "n5");
    operations.setPlacement(Map.of("cooldown", "1m"), false).join();

    set("east,central,west,south").join();
    assertThat(add("g4").join().nodes()).containsExactly("n2", "n4", "n6");
  }

  @Test
  void onlyAnOperatorWhoNamesTheNodesGivesASiteAMajorityOfANewGroup() {
    set("east,central,west").join();
    cluster.down.add(3);

    assertRefused(() -> add("g3"), Kind.CONFLICT, "would hold a majority of the voters of g3");
    assertThat(add("g3", "n1", "n2", "n4").join().summary())
        .endsWith(
            "Then g3 has a majority of its voters in the site east, so losing that site may lose writes.");
  }

  @Test
  void addingAGroupIsRevalidatedIfSitesAreSetConcurrently() {
    cluster.down.add(3);
    cluster.beforeCommit = () -> set("east,central,west").join();

    assertThatThrownBy(() -> add("g3").join()).hasMessageContaining("would hold a majority");
  }

  @Test
  void theLastNodeOfASiteIsRemovedOnlyOnceAnotherCanTakeItsPlace() {
    set("east,central,west").join();
    assertRefused(
        () -> operations.removeNode("n3", NOW),
        Kind.CONFLICT,
        "any other node would give its site a majority of g1; start one in west");

    register(6, "west");
    assertThat(operations.removeNode("n3", NOW).join().nodes()).containsExactly("n6");
  }
}
