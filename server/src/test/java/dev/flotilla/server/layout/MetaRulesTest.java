package dev.flotilla.server.layout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ReplaceMember;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.control.v1.ReplicaMove;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.server.config.LocalLayout;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MetaRulesTest {
  private static final int META = 1_002;

  private ClusterState state =
      FileLayout.initialState(new LocalLayout(8_080, 1, 3).config("c", Path.of("/data"))).state();
  private final MetaRules rules = new MetaRules(META, () -> Optional.of(state));

  private boolean mayRead(Query.Builder query) {
    Request request =
        Request.newBuilder().setGroup(META).setQuery(query.build().toByteString()).build();
    return rules.rejectionReason(request, Levels.NEWEST, false) == null;
  }

  private static Query.Builder range(String key, String end) {
    return Query.newBuilder()
        .setRange(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setRangeEnd(ByteString.copyFromUtf8(end)));
  }

  /** The group also holds the hashes of passwords and tokens. */
  @Test
  void aProgramReadsTheLayoutAndNothingElseOfMeta() {
    ReadEvents.Builder layout =
        ReadEvents.newBuilder()
            .setKey(ByteString.copyFromUtf8("layout/"))
            .setRangeEnd(ByteString.copyFromUtf8("layout0"));
    assertThat(
            List.of(
                range("layout/", "layout0"), range("\0", ""), Query.newBuilder().setEvents(layout)))
        .allMatch(this::mayRead);
    assertThat(
            List.of(
                range("access", ""),
                range("\0", "\0"),
                range("layout/", "\0"),
                Query.newBuilder().setEvents(ReadEvents.getDefaultInstance()),
                Query.newBuilder().setTxn(TxnRequest.getDefaultInstance())))
        .noneMatch(this::mayRead);
    Request write = Request.newBuilder().setGroup(META).setCommand(ByteString.EMPTY).build();
    assertThat(rules.rejectionReason(write, Levels.NEWEST, false))
        .contains("the group meta is for");
    assertThat(rules.rejectionReason(write, Levels.NEWEST, true)).isNull();
  }

  @Test
  void aClientBeforeThePreviousReleaseIsToldToUpdate() {
    Request write = Request.newBuilder().setGroup(1).setCommand(ByteString.EMPTY).build();
    assertThat(rules.rejectionReason(write, 0, true)).contains("update the jar");
    assertThat(rules.rejectionReason(write, Levels.MINIMUM - 1, true)).contains("update the jar");
    assertThat(rules.rejectionReason(write, Levels.MINIMUM, false)).isNull();
  }

  @Test
  void onlyTheNodesOfAReplicaMoveMayBeChangedWithoutTrust() {
    assertThat(rules.hasPlannedChanges()).isFalse();
    ReplicaMove.Builder move = ReplicaMove.newBuilder().setFrom(1).setTo(4);
    state =
        new StateChange(state)
            .put(state.groupSpecs().get(1).toBuilder().setReplicaMove(move).build())
            .result();
    assertThat(rules.hasPlannedChanges()).isTrue();
    assertThat(rules.isPlanned(replace(1, 1, 4))).isTrue();
    assertThat(List.of(replace(1, 2, 4), replace(1, 1, 5), replace(META, 1, 4)))
        .noneMatch(rules::isPlanned);
  }

  private static ChangeMembersRequest replace(int group, int from, int to) {
    AddMember.Builder added = AddMember.newBuilder().setNode(to);
    return ChangeMembersRequest.newBuilder()
        .setGroup(group)
        .setReplace(ReplaceMember.newBuilder().setNode(from).setReplacement(added))
        .build();
  }
}
