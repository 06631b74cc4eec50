package dev.flotilla.simulation.mutants;

import java.util.List;
import java.util.stream.Stream;

/** Every mutant there is. */
final class Mutants {
  private Mutants() {}

  static List<Mutant> all() {
    return Stream.of(
            ElectionMutants.all(),
            ReplicationMutants.all(),
            ReadMutants.all(),
            StorageMutants.all(),
            SnapshotMutants.all(),
            StateMachineMutants.all(),
            MvccMutants.all(),
            AnswerMutants.all(),
            MembershipMutants.all(),
            MoveMutants.all(),
            BatchMutants.all(),
            PlannerMutants.all(),
            BackupMutants.all(),
            TxnMutants.all(),
            RedisMutants.all(),
            FieldExpiryMutants.all(),
            QuotaMutants.all(),
            JobMutants.all(),
            KeyCountMutants.all(),
            FlushMutants.all(),
            RangeMutants.all(),
            MarkMutants.all(),
            CacheMutants.all(),
            SiteMutants.all(),
            IntentMutants.all(),
            GroupCommitMutants.all(),
            SilentGroupMutants.all(),
            MaintenanceMutants.all(),
            OverloadMutants.all())
        .flatMap(List::stream)
        .toList();
  }
}
