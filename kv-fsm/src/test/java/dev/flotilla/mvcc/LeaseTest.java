package dev.flotilla.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.ListLeases;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.model.MvccRequests;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaseTest {
  /** The milliseconds by which a lease outlives its TTL; see {@link LeaseTable}. */
  private static final long GRACE = 500;

  private final TestStore store =
      new TestStore(new MvccSettings(1 << 20, 128, 10, 1 << 20, 2, 4, 16, 60_000, 60_000, 0));

  @AfterEach
  void close() {
    store.close();
  }

  private long keys() {
    return store.machine.stats().keys();
  }

  @Test
  void aKeyLivesUntilItsLeaseEndsAndNotAMomentLess() {
    store.apply(MvccRequests.grant(7, 5));
    store.apply(MvccRequests.txn(MvccRequests.put("k", "v", 7)));
    store.tickAfter(5_000 + GRACE - 1);
    assertThat(keys()).isEqualTo(1);
    store.tickAfter(1);
    assertThat(keys()).isZero();
    assertThat(store.apply(MvccRequests.renew(7)).getTtlSeconds(0)).isZero();
  }

  @Test
  void aRenewalRestartsTheTtl() {
    store.apply(MvccRequests.grant(7, 5));
    store.apply(MvccRequests.txn(MvccRequests.put("k", "v", 7)));
    for (int i = 0; i < 5; i++) {
      store.tickAfter(4_000);
      assertThat(store.apply(MvccRequests.renew(7)).getTtlSeconds(0)).isEqualTo(5);
    }
    store.tickAfter(5_000);
    assertThat(keys()).isEqualTo(1);
    store.tickAfter(GRACE);
    assertThat(keys()).isZero();
  }

  /** While there was no leader, nobody could renew. */
  @Test
  void aNewTermGivesEveryLeaseItsFullTime() {
    store.apply(MvccRequests.grant(7, 5));
    store.apply(MvccRequests.txn(MvccRequests.put("k", "v", 7)));
    store.term++;
    store.tickAfter(60_000);
    assertThat(keys()).isEqualTo(1);
    assertThat(store.apply(MvccRequests.renew(7)).getTtlSeconds(0)).isEqualTo(5);
    store.tickAfter(5_000 + GRACE);
    assertThat(keys()).isZero();
  }

  @Test
  void allKeysOfALeaseGoInOneRevision() {
    store.apply(MvccRequests.grant(7, 5));
    for (int i = 9; i >= 0; i--) {
      store.apply(MvccRequests.txn(MvccRequests.put("k" + i, "v", 7)));
    }
    long revision = store.revision();
    store.tickAfter(10_000);
    assertThat(keys()).isZero();
    assertThat(store.revision()).isEqualTo(revision + 1);
    assertThat(store.events(revision + 1, 0).getEvents().getEventsList())
        .extracting(event -> event.getKv().getKey().toStringUtf8())
        .containsExactly("k0", "k1", "k2", "k3", "k4", "k5", "k6", "k7", "k8", "k9");
  }

  @Test
  void aLeaseWithMoreKeysThanARevisionMayChangeEndsInSteps() {
    store.apply(MvccRequests.grant(7, 5));
    for (int i = 0; i < 25; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("k" + i, "v", 7)));
    }
    store.tickAfter(10_000);
    assertThat(keys()).isEqualTo(15);
    assertThat(store.apply(MvccRequests.renew(7)).getTtlSeconds(0)).isZero();
    assertThat(store.apply(MvccRequests.txn(MvccRequests.put("late", "v", 7))).getStatus())
        .isEqualTo(Status.STATUS_LEASE_NOT_FOUND);
    store.work();
    assertThat(keys()).isZero();
    assertThat(store.apply(MvccRequests.grant(7, 5)).getStatus()).isEqualTo(Status.STATUS_OK);
  }

  /** Each entry deletes a bounded number of keys, however many leases end at once. */
  @Test
  void manyLeasesEndInSteps() {
    for (int lease = 1; lease <= 12; lease++) {
      store.apply(MvccRequests.grant(lease, 5));
      store.apply(MvccRequests.txn(MvccRequests.put("k" + lease, "v", lease)));
    }
    store.tickAfter(10_000);
    assertThat(keys()).isEqualTo(8);
    store.work();
    assertThat(keys()).isZero();
  }

  @Test
  void generatedLeaseIdsArePositiveAndUnique() {
    Set<Long> ids = new HashSet<>();
    for (int i = 0; i < 1_000; i++) {
      CommandResult granted = store.apply(MvccRequests.grant(0, 100));
      assertThat(granted.getLease()).isPositive();
      assertThat(ids.add(granted.getLease())).isTrue();
    }
  }

  @Test
  void leasesAreListedInPages() {
    for (int lease = 1; lease <= 1_001; lease++) {
      store.apply(MvccRequests.grant(lease, 100));
    }
    var first =
        store.query(Query.newBuilder().setLeases(ListLeases.getDefaultInstance())).getLeases();
    assertThat(first.getIdsList()).hasSize(1_000).doesNotHaveDuplicates();
    assertThat(first.getMore()).isTrue();
    var second =
        store
            .query(
                Query.newBuilder()
                    .setLeases(
                        ListLeases.newBuilder().setAfter(true).setAfterId(first.getIds(999))))
            .getLeases();
    assertThat(second.getIdsList()).containsExactly(1_001L);
    assertThat(second.getMore()).isFalse();
  }

  @Test
  void theRemainingTtlDecreasesWithoutWrites() {
    store.apply(MvccRequests.grant(7, 5));
    store.apply(MvccRequests.txn(MvccRequests.put("k", "v", 7)));
    store.nowMillis += 2_000;
    LeaseInfo lease =
        store
            .query(Query.newBuilder().setLease(GetLease.newBuilder().setId(7).setKeys(true)))
            .getLease();
    assertThat(lease.getGrantedSeconds()).isEqualTo(5);
    assertThat(lease.getRemainingSeconds()).isEqualTo(3);
    assertThat(lease.getKeysList()).containsExactly(MvccRequests.utf8("k"));
  }

  @Test
  void aLeaseLastsOneTtlFromANewLeadersStartEvenIfNobodyWrites() {
    store.apply(MvccRequests.grant(7, 10));
    store.apply(MvccRequests.txn(MvccRequests.put("k", "v", 7)));
    store.nowMillis += 1_000;
    store.term++;
    store.machine.apply(
        List.of(new CommittedEntry(store.machine.applied().index() + 1, store.term, 0, List.of())));
    long start = store.nowMillis;

    while (store.machine.stats().keys() > 0) {
      store.work();
      store.nowMillis += 100;
    }

    assertThat(store.nowMillis - start).isBetween(10_000L, 11_000L);
  }

  @Test
  void theOwnerIsStoredFromLevel3On() {
    for (int level : new int[] {0, 3}) {
      GrantLease.Builder grant =
          GrantLease.newBuilder().setId(1 + level).setTtlSeconds(5).setOwner("ann");
      store.apply(Command.newBuilder().setGrantLease(grant).setLevel(level).build());
      store.apply(MvccRequests.renew(1 + level));
    }

    assertThat(
            store
                .query(Query.newBuilder().setLeases(ListLeases.getDefaultInstance()))
                .getLeases()
                .getOwnersList())
        .containsExactly("", "ann");
  }
}
