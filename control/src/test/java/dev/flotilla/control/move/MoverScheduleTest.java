package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.control.move.MoveScene.Fault;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Moves under load and faults. {@code -Dflotilla.move.seeds=1000} runs more schedules. */
@Tag("slow")
class MoverScheduleTest {
  /** Few moves of many pages. */
  private static final MoveSettings SMALL_PAGES =
      new MoveSettings(256, 1 << 20, 4, 2_048, 200, 200, 1 << 20, Duration.ofMillis(300));

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("flotilla.move.seeds", 4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void nothingIsLostOrDoneTwiceAndEveryMoveEndsWhenTheFaultsDo(long seed) {
    MoveScene scene = new MoveScene(seed);
    scene.settings = SMALL_PAGES;
    scene.setWeight(3, 1);
    List<CheckingClient> clients = clients(scene);
    scene.faults = () -> scene.random.nextInt(40) > 0 ? Fault.NONE : anyFault(scene);
    Deque<ClusterDriver> drivers = new ArrayDeque<>(List.of(scene.drive()));
    for (int round = 0; round < 40; round++) {
      scene.cluster.pass(Duration.ofMillis(10 * scene.random.nextInt(40)));
      scene.metaDown = scene.random.nextInt(15) == 0;
      scene.groups.values().forEach(group -> group.down = scene.random.nextInt(30) == 0);
      int group = 1 + scene.random.nextInt(3);
      switch (scene.random.nextInt(8)) {
        case 0, 1 -> scene.group(group).failOver();
        case 2 ->
            scene.setWeight(group, (group == 3 ? 0 : MoveScene.WEIGHT) + scene.random.nextInt(2));
        case 3 -> drivers.add(scene.drive());
        case 4 -> scene.group(group).skewMillis = Math.min(150, scene.group(group).skewMillis + 50);
        default -> {}
      }
      while (drivers.size() > 1 + scene.random.nextInt(2)) {
        drivers.remove().close();
      }
    }
    scene.faults = () -> Fault.NONE;
    scene.metaDown = false;
    scene.setWeight(3, 2);
    scene.groups.values().forEach(group -> group.down = false);
    while (drivers.size() > 1) {
      drivers.remove().close();
    }
    finish(scene, clients);
  }

  private static Fault anyFault(MoveScene scene) {
    return Fault.values()[scene.random.nextInt(Fault.values().length)];
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "LOST_ANSWER", "LATE"})
  void aMoveSurvivesAFaultOrANewDriverAtEachOfItsCalls(Fault fault) {
    int callsOfOneMove = 14;
    for (int call = 1; call <= callsOfOneMove; call++) {
      MoveScene scene = new MoveScene(call);
      scene.settings =
          new MoveSettings(
              16_384, 1 << 20, 1, 1 << 20, 1 << 20, 1_000, 1 << 20, Duration.ofMillis(300));
      scene.setWeight(3, 1);
      List<CheckingClient> clients = List.of(new CheckingClient(scene, 1));
      scene.afterStep = _ -> clients.getFirst().checkReads();
      scene.cluster.pass(Duration.ofMillis(200));
      ClusterDriver first = scene.drive();
      int disturbed = call;
      scene.faults =
          () -> {
            if (scene.calls == disturbed && fault == Fault.NONE) {
              first.close();
              scene.drive();
            }
            return scene.calls == disturbed ? fault : Fault.NONE;
          };
      finish(scene, clients);
    }
  }

  private static List<CheckingClient> clients(MoveScene scene) {
    List<CheckingClient> clients =
        IntStream.rangeClosed(1, 4).mapToObj(id -> new CheckingClient(scene, id)).toList();
    scene.afterStep =
        step -> {
          if (!step.hasImportPage() || step.getImportPage().getPage().hasSeal()) {
            clients.getFirst().checkReads();
          }
        };
    return clients;
  }

  private static void finish(MoveScene scene, List<CheckingClient> clients) {
    scene.settle();
    int counters = clients.stream().mapToInt(CheckingClient::stop).sum();
    scene.cluster.pass(Duration.ofSeconds(2)); // late messages arrive, and keys expire
    scene.settle();
    clients.forEach(CheckingClient::checkReads);
    assertThat(scene.storedKeys()).isEqualTo(counters);
    assertThat(scene.cluster.state.slots().epoch()).isGreaterThan(1);
  }
}
