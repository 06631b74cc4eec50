package dev.flotilla.mvcc;

import static dev.flotilla.simulation.model.MvccRequests.allKeys;
import static dev.flotilla.simulation.model.MvccRequests.grant;
import static dev.flotilla.simulation.model.MvccRequests.put;
import static dev.flotilla.simulation.model.MvccRequests.renew;
import static dev.flotilla.simulation.model.MvccRequests.txn;
import static dev.flotilla.simulation.model.MvccRequests.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.CopiedLease;
import dev.flotilla.proto.mvcc.v1.CopyKeys;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

final class KeyCopierTest {
  private static final long COPY = 0x1_0000_0001L;
  private static final CopiedLease LEASE =
      CopiedLease.newBuilder().setId(7).setTtlSeconds(100).setRemainingSeconds(10).build();

  private final TestStore store = new TestStore();

  private static Event change(String key, String value, long lease) {
    KeyValue.Builder kv = KeyValue.newBuilder().setKey(utf8(key)).setValue(utf8(value));
    return Event.newBuilder().setKv(kv.setCreateRevision(1).setVersion(3).setLease(lease)).build();
  }

  private static Event gone(String key) {
    return change(key, "", 0).toBuilder().setType(Event.EventType.DELETE).build();
  }

  private static CopyKeys.Builder copy(long id, Event... changes) {
    return CopyKeys.newBuilder().setCopyId(id).addAllChanges(List.of(changes));
  }

  private CommandResult apply(CopyKeys.Builder copy) {
    return store.apply(Command.newBuilder().setCopyKeys(copy).setLevel(Levels.V0_8).build());
  }

  private List<String> keys() {
    return store.range(allKeys()).getKvsList().stream()
        .map(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
        .toList();
  }

  @Test
  void aCopyReplacesOnlyWhatItWroteLast() {
    apply(copy(COPY, change("a", "1", 0), change("b", "1", 0), change("c", "1", 0)));
    store.apply(txn(put("b", "client")));

    assertThat(
            apply(copy(COPY, change("a", "2", 0), change("b", "2", 0), gone("b"), gone("c")))
                .getKeptList())
        .containsExactly(1, 2);
    assertThat(apply(copy(COPY + 1, change("a", "3", 0))).getKeptList())
        .as("a later copy")
        .containsExactly(0);
    assertThat(apply(copy(2 * COPY, gone("a")).setResumes(true)).getKeptList())
        .as("another source")
        .containsExactly(0);
    assertThat(keys()).containsExactly("a=2", "b=client");

    apply(
        copy(COPY + 1, change("a", "3", 0), change("b", "3", 0))
            .setResumes(true)
            .setOverwriteUpTo(store.revision()));
    assertThat(keys()).containsExactly("a=3", "b=3");
  }

  @Test
  void aLeaseEndsWhenItWouldHaveInTheSource() {
    apply(copy(COPY, change("a", "1", 7)).addLeases(LEASE));
    store.tickAfter(9_000);
    assertThat(keys()).hasSize(1);
    store.tickAfter(2_000);
    assertThat(keys()).isEmpty();
  }

  @Test
  void aLeaseThatAClientRenewsIsNoLongerTheCopys() {
    apply(copy(COPY, change("a", "1", 7)).addLeases(LEASE));
    store.apply(renew(7));

    apply(copy(COPY, gone("a")).addLeases(LEASE.toBuilder().setRemainingSeconds(0)));
    store.tickAfter(99_000);

    assertThat(keys()).hasSize(1);
  }

  @Test
  void aKeyIsNotAttachedToAnotherLeaseWithTheSameId() {
    store.apply(grant(7, 5));

    assertThat(apply(copy(COPY, change("a", "1", 7)).addLeases(LEASE)).getKeptList())
        .containsExactly(0);
  }

  @Test
  void anInvalidCopyOrOneBelowItsLevelChangesNothing() {
    CopyKeys.Builder valid = copy(COPY, change("a", "1", 7)).addLeases(LEASE);
    long hash = store.machine.audit().keyspaceHash();

    assertThat(
            store
                .apply(Command.newBuilder().setCopyKeys(valid).setLevel(Levels.MINIMUM).build())
                .getStatus())
        .isEqualTo(Status.STATUS_INVALID);
    assertThat(apply(valid.addChanges(change("", "1", 0))).getStatus())
        .isEqualTo(Status.STATUS_INVALID);
    store.tickAfter(200_000);

    assertThat(store.machine.audit().keyspaceHash()).isEqualTo(hash);
  }
}
