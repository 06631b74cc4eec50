package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.MoveSteps.ok;
import static dev.flotilla.kv.MoveSteps.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.GetState;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** What clients see of a move in lists and events, and what they cannot send. */
class MoveVisibilityTest {
  private final KvReplica source = KvReplica.owningAll();
  private final KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT);
  private final MoveSteps move = new MoveSteps(source, target, 10);

  private static QueryResult list(KvReplica replica) {
    Query.Builder query = Commands.list("", 10).toBuilder();
    query.getListBuilder().setFollowsMoves(true);
    return replica.query(query.build());
  }

  private static dev.flotilla.proto.mvcc.v1.QueryResult history(
      KvReplica replica, Query.Builder query) {
    byte[] answer = replica.machine.query(query.build().toByteArray(), 0);
    return Objects.requireNonNull(
        Messages.parse(dev.flotilla.proto.mvcc.v1.QueryResult.parser(), answer));
  }

  private static List<Event> events(KvReplica replica, String key) {
    ReadEvents.Builder read =
        ReadEvents.newBuilder().setRevision(1).setKey(Commands.utf8(key)).setFollowsMoves(true);
    return history(replica, Query.newBuilder().setEvents(read)).getEvents().getEventsList();
  }

  private static void assertShows(KvReplica replica, int keys, long epoch, boolean frozen) {
    assertThat(list(replica))
        .returns(keys, QueryResult::getKeysCount)
        .returns(epoch, QueryResult::getEpoch)
        .returns(frozen, QueryResult::getFrozen);
    var state =
        history(replica, Query.newBuilder().setState(GetState.newBuilder().setFollowsMoves(true)));
    assertThat(state.getEpoch()).isEqualTo(epoch);
    assertThat(state.getFrozen()).isEqualTo(frozen);
  }

  @Test
  void aGroupWithoutSlotsIsInServiceWithTheClustersSettings() {
    // Only the second setting matters: values are limited to 8 bytes.
    KvReplica small = MoveSteps.withoutSlots(new KvSettings(8, 8, 8, 1_000, 1_000));
    assertThat(small.machine.outOfService()).isEmpty();
    assertShows(small, 0, 1, false);
    new MoveSteps(source, small, 10).run();
    assertThat(small.apply(put("{t}a", "too long a value")).getMessage()).contains("too long");
    assertThat(source.machine.outOfService()).isEmpty();
  }

  @Test
  void aListPageRevealsAMoveByItsFrozenFlagOrEpoch() {
    source.apply(put("{t}a", "v"));
    move.copyPage();
    assertShows(source, 1, 1, false);
    assertShows(target, 0, 1, false);
    move.seal();
    assertShows(source, 0, 1, true);
    assertShows(target, 0, 1, true);
    ok(send(target, move.activate()));
    ok(send(source, move.release()));
    assertShows(source, 0, 10, false);
    assertShows(target, 1, 10, false);
  }

  @Test
  void aLaterOutgoingMoveDoesNotHideAnIncomingOneThatIsNotActiveYet() {
    source.apply(put("{t}a", "v"));
    target.apply(Commands.assign(2, new dev.flotilla.common.slot.SlotRange(0, 1)));
    move.seal();
    MoveCommand freeze =
        MoveCommand.newBuilder().setMoveId(11).setFreeze(Freeze.newBuilder().addSlots(0)).build();
    ok(send(target, freeze));
    ok(send(target, new MoveSteps(target, source, 11).release()));
    assertShows(target, 0, 11, true);
    ok(send(target, move.activate()));
    assertShows(target, 1, 11, false);
  }

  @Test
  void theOnlyEventOfAMoveIsTheMarkerAndItPassesEveryFilter() {
    source.apply(put("{t}a", "1"));
    long frozenIndex = source.machine.applied().index() + 1;
    move.run();
    long activated = target.machine.applied().index();
    target.apply(put("{t}a", "2"));

    assertThat(events(source, "")).hasSize(1);
    assertThat(events(target, "")).extracting(Event::hasMovedIn).containsExactly(true, false);
    Event marker = events(target, "unrelated").getFirst();
    assertThat(marker.getKv().getModRevision()).isEqualTo(activated);
    assertThat(marker.getMovedIn())
        .returns(MoveSteps.SOURCE_GROUP, MovedIn::getSource)
        .returns(frozenIndex, MovedIn::getFrozenIndex)
        .returns(10L, MovedIn::getEpoch);
  }

  @Test
  void callersThatCannotFollowMovesAreToldToUpdateFromTheFirstMoveOn() {
    assertThat(source.query(Commands.list("", 10)).getStatus()).isEqualTo(Status.STATUS_OK);
    move.run();
    for (KvReplica replica : List.of(source, target)) {
      assertThat(
              List.of(
                  replica.query(Commands.list("", 10)).getMessage(),
                  history(replica, Query.newBuilder().setState(GetState.newBuilder())).getMessage(),
                  history(replica, Query.newBuilder().setEvents(ReadEvents.newBuilder()))
                      .getMessage()))
          .allMatch(message -> message.contains("update the client jar"));
    }
  }

  @Test
  void fromAClientTheStepsOfAMoveAreUnknownOperations() {
    source.apply(put("{t}a", "v"));
    long before = source.machine.stateHash();
    for (MoveCommand step :
        List.of(move.freeze(), move.release(), move.abort(true), move.trim(9))) {
      assertThat(source.applyBytes(step.toByteArray()).getFirst().getStatus())
          .isEqualTo(Status.STATUS_INVALID);
    }
    assertThat(source.machine.stateHash()).isEqualTo(before);
    assertThat(source.queryBytes(move.export(1).toByteArray()).getStatus())
        .isEqualTo(Status.STATUS_INVALID);
  }

  /** Replicas that know nothing of moves skip these fields, and stored logs may hold them. */
  @Test
  void theFieldsOfAMoveDoNotChangeAClientsCommand() {
    byte[] bytes =
        put("{t}a", "v").toByteString().concat(move.freeze().toByteString()).toByteArray();
    assertThat(source.applyBytes(bytes).getFirst().getStatus()).isEqualTo(Status.STATUS_OK);
    assertThat(source.value("{t}a")).isEqualTo("v");
  }

  @Test
  void anUnknownCommandStopsTheReplicaOnlyIfANodeProposedIt() {
    // These bytes are an empty protobuf field with the unknown number 40.
    byte[] ofALaterVersion = {(byte) 0xC2, 0x02, 0x00};
    assertThat(source.applyBytes(ofALaterVersion).getFirst().getStatus())
        .isEqualTo(Status.STATUS_INVALID);
    assertThatThrownBy(() -> source.applyRaw(false, ofALaterVersion))
        .hasMessageContaining("a later version");
    assertThatThrownBy(() -> source.get("a")).isInstanceOf(IllegalStateException.class);
  }
}
