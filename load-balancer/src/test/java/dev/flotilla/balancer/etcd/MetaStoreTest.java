package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compact;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class MetaStoreTest {
  private static final long SECOND = 1_000_000_000L;

  private final LocalKeyspace keyspace = new LocalKeyspace();
  private final ManualEnvironment world = new ManualEnvironment();
  private final MetaStore meta =
      MetaStore.of(
              List.of(
                  new GroupView(
                      LocalKeyspace.GROUP,
                      GroupView.META,
                      GroupKind.MVCC,
                      List.of(new GroupView.Member(1, "127.0.0.1:7001")))),
              keyspace,
              world.environment(1))
          .orElseThrow();
  private final List<MetaCopy> copies = new ArrayList<>();

  @AfterEach
  void close() {
    keyspace.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private long put(String key, String value) {
    return meta.commit(new MetaTransaction().put(key, bytes(value))).join().orElseThrow();
  }

  private Map<String, String> newest() {
    Map<String, String> texts = new TreeMap<>();
    copies
        .getLast()
        .entries()
        .forEach((key, entry) -> texts.put(key, entry.value().toStringUtf8()));
    return texts;
  }

  @Test
  void aTransactionIsAppliedOnlyIfTheRevisionStillMatches() {
    long first =
        meta.commit(new MetaTransaction().ifRevision("users/ann", 0).put("users/ann", bytes("1")))
            .join()
            .orElseThrow();

    assertThat(
            meta.commit(
                    new MetaTransaction().ifRevision("users/ann", 0).put("users/ann", bytes("2")))
                .join())
        .isEmpty();
    assertThat(meta.get("users/ann").join())
        .contains(new MetaCopy.Entry(ByteString.copyFromUtf8("1"), first));
    assertThat(
            meta.commit(new MetaTransaction().ifRevision("users/ann", first).delete("users/ann"))
                .join())
        .isPresent();
    assertThat(meta.get("users/ann").join()).isEmpty();
  }

  @Test
  void theMembersOfAGroupAreWrittenAgainWhenTheirNodesHaveMoved() throws IOException {
    put("layout/groups/1", "");
    for (String address : List.of("before:1", "now:1")) {
      MetaLayout.updateMembers(meta, 1, members(5, address)).join();
    }
    MetaLayout.updateMembers(meta, 1, members(4, "long-ago:1")).join();
    assertThat(
            GroupLayout.parseFrom(meta.get("layout/groups/1").join().orElseThrow().value())
                .getMembers())
        .isEqualTo(members(5, "now:1"));
  }

  private static Members members(long index, String address) {
    return Members.newBuilder()
        .setTerm(2)
        .setIndex(index)
        .addMembers(Member.newBuilder().setNode(1).setAddress(address))
        .build();
  }

  @Test
  void aLostAnswerHasAnUnknownOutcomeButARefusalDoesNot() {
    keyspace.trouble(Trouble.ANSWERS_LOST);
    assertThatThrownBy(() -> put("a", "1"))
        .cause()
        .isInstanceOfSatisfying(
            MetaException.class, e -> assertThat(e.isOutcomeUnknown()).isTrue());
    keyspace.trouble(Trouble.NO_LEADER);
    assertThatThrownBy(() -> put("a", "2"))
        .cause()
        .isInstanceOfSatisfying(
            MetaException.class, e -> assertThat(e.isOutcomeUnknown()).isFalse());
  }

  @Test
  void aFollowerHasTheKeysOfItsPrefixAndEveryChangeOfThem() {
    put("users/ann", "1");
    put("roles/admin", "x");
    MetaFollower follower = meta.follow("users/", copies::add);
    assertThat(newest()).containsExactly(Map.entry("users/ann", "1"));

    put("roles/admin", "y");
    assertThat(copies).hasSize(1);
    long revision =
        meta.commit(new MetaTransaction().delete("users/ann").put("users/bob", bytes("2")))
            .join()
            .orElseThrow();
    assertThat(newest()).containsExactly(Map.entry("users/bob", "2"));
    assertThat(copies.getLast().revision()).isEqualTo(revision);

    follower.close();
    put("users/cleo", "3");
    assertThat(copies).hasSize(2);
  }

  @Test
  void anUnusedFollowerRestsForTwoSecondsOrUntilItIsUsed() {
    put("users/ann", "1");
    MetaFollower follower = meta.follow("users/", copies::add);
    follower.restWhenUnused();
    put("health", "1");

    put("users/ann", "2");
    world.pass(SECOND);
    assertThat(newest()).containsEntry("users/ann", "1");
    world.pass(SECOND);
    assertThat(newest()).containsEntry("users/ann", "2");

    put("health", "2");
    put("users/ann", "3");
    follower.onUse();
    world.pass(1);
    assertThat(newest()).containsEntry("users/ann", "3");
    put("health", "3");
    put("users/ann", "4");
    assertThat(newest()).containsEntry("users/ann", "4");
  }

  @Test
  void aFollowerGetsACopyWithoutALeaderAndCatchesUpAfterAnOutage() {
    put("users/ann", "1");
    keyspace.trouble(Trouble.NO_LEADER);
    meta.follow("users/", copies::add);
    world.pass(SECOND);
    assertThat(newest()).containsExactly(Map.entry("users/ann", "1"));

    keyspace.trouble(Trouble.OVERLOADED);
    keyspace.timeOutReads();
    world.pass(10 * SECOND);
    keyspace.trouble(Trouble.NONE);
    put("users/ann", "2");
    world.pass(2 * SECOND);
    assertThat(newest()).containsExactly(Map.entry("users/ann", "2"));
  }

  @Test
  void aFollowerThatMissedCompactedHistoryReadsAllKeysAgain() {
    put("users/ann", "1");
    meta.follow("users/", copies::add);
    keyspace.trouble(Trouble.OVERLOADED);
    keyspace.timeOutReads();
    keyspace.trouble(Trouble.NONE);
    meta.commit(new MetaTransaction().delete("users/ann")).join();
    long newest = put("users/bob", "2");
    keyspace
        .execute(
            new MvccRequest.Execute(
                LocalKeyspace.GROUP,
                Command.newBuilder().setCompact(Compact.newBuilder().setRevision(newest)).build()),
            CallOptions.DEFAULT)
        .join();

    world.pass(2 * SECOND);
    assertThat(newest()).containsExactly(Map.entry("users/bob", "2"));
  }

  @Test
  void aListenerThatFailsMissesNothingLater() {
    meta.follow(
        "users/",
        copy -> {
          copies.add(copy);
          if (copies.size() == 1) {
            throw new IllegalStateException("as the test wants it");
          }
        });
    put("users/ann", "1");
    world.pass(2 * SECOND);
    assertThat(newest()).containsExactly(Map.entry("users/ann", "1"));
  }
}
