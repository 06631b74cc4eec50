package dev.flotilla.kv;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Checks the dependency rules of this module. */
class KvArchitectureTest {
  private static final String MOVE = "dev.flotilla.kv.move";
  private static final String OPERATION = "dev.flotilla.kv.operation";
  private static final String RECORD = "dev.flotilla.kv.record";
  private static final String TXN = "dev.flotilla.kv.txn";

  private static final String[] STATE_MACHINE = {
    "java.lang..",
    "java.util",
    "java.util.function..",
    "java.util.stream",
    "java.io..",
    "java.nio.charset..",
    "org.jspecify..",
    "com.google.protobuf..",
    "com.dynatrace.hash4j.hashing..",
    "java.nio", // buffers only; files and channels are in subpackages
    "dev.flotilla.kv..",
    "dev.flotilla.mvcc..",
    "dev.flotilla.proto.kv.v1..",
    "dev.flotilla.proto.mvcc.v1..",
    "dev.flotilla.common.operation..",
    "dev.flotilla.common.size..",
    "dev.flotilla.common.expiry..",
    "dev.flotilla.common.range..",
    "dev.flotilla.common.slot..",
    "dev.flotilla.raft.fsm..",
  };

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.flotilla.kv", "dev.flotilla.mvcc");

  /**
   * A state machine must be a pure function of its log, so it uses no clocks, threads, randomness
   * or files.
   */
  @Test
  void theStateMachineDependsOnlyOnAllowedPackages() {
    classes()
        .that()
        .resideOutsideOfPackage("dev.flotilla.kv.engine")
        .should()
        .onlyDependOnClassesThat(
            resideInAnyPackage(STATE_MACHINE)
                .or(belongToAnyOf(BackgroundKind.class, CompletableFuture.class)))
        .check(CLASSES);
    // The future of a prefetch is only passed on from the engine to the node.
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.flotilla.kv.engine")
        .should()
        .accessClassesThat()
        .belongToAnyOf(CompletableFuture.class)
        .check(CLASSES);
  }

  @Test
  void nothingReadsAClockOrDrawsRandomNumbers() {
    noClasses()
        .should()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "identityHashCode", Object.class)
        .orShould()
        .dependOnClassesThat()
        .haveNameMatching("java\\.util\\.Random|java\\.util\\.UUID|java\\.lang\\.Thread")
        .check(CLASSES);
  }

  @Test
  void enginesDoNotDependOnStateMachinesOrProtocols() {
    noClasses()
        .that()
        .resideInAPackage("dev.flotilla.kv.engine")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.flotilla.kv",
            MOVE,
            OPERATION,
            RECORD,
            TXN,
            "dev.flotilla.kv.state",
            "dev.flotilla.mvcc",
            "dev.flotilla.proto..",
            "dev.flotilla.common.audit..",
            "dev.flotilla.common.expiry..",
            "dev.flotilla.common.level..",
            "dev.flotilla.common.link..",
            "dev.flotilla.common.operation..",
            "dev.flotilla.common.size..",
            "dev.flotilla.common.task..",
            "dev.flotilla.common.slot..")
        .check(CLASSES);
  }

  @Test
  void mvccAndSharedStateDoNotDependOnTheKvStateMachine() {
    noClasses()
        .that()
        .resideInAnyPackage("dev.flotilla.kv.state", "dev.flotilla.mvcc")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.flotilla.kv",
            MOVE,
            OPERATION,
            RECORD,
            TXN,
            "dev.flotilla.proto.kv.v1..",
            "dev.flotilla.common.operation..")
        .check(CLASSES);
  }

  /**
   * Operations see only one record and the number codecs, so they cannot read or write other state.
   */
  @Test
  void operationsCannotReachTheState() {
    noClasses()
        .that()
        .resideInAPackage(OPERATION)
        .should()
        .dependOnClassesThat(
            resideInAnyPackage("dev.flotilla.kv..", "dev.flotilla.mvcc..", "dev.flotilla.raft..")
                .and(not(resideInAPackage(OPERATION)))
                .and(not(belongToAnyOf(DataRecord.class, RecordReader.class, RecordWriter.class))))
        .check(CLASSES);
  }

  @Test
  void recordsAndMovesKnowNoOperation() {
    noClasses()
        .that()
        .resideInAnyPackage(RECORD, MOVE)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("dev.flotilla.kv", OPERATION, TXN, "dev.flotilla.common.operation..")
        .check(CLASSES);
  }

  @Test
  void onlyTheRecordPackageAccessesRecordKinds() {
    noClasses()
        .that()
        .resideOutsideOfPackage(RECORD)
        .should()
        .accessFieldWhere(target(owner(equivalentTo(RecordKind.class))))
        .check(CLASSES);
  }

  @Test
  void onlyTheEnvAndFsmPackagesOfRaftAreUsed() {
    noClasses()
        .should()
        .dependOnClassesThat(
            resideInAPackage("dev.flotilla.raft..")
                .and(not(resideInAnyPackage("dev.flotilla.raft.env..", "dev.flotilla.raft.fsm.."))))
        .check(CLASSES);
  }

  @Test
  void onlyTheRocksDbEngineTouchesTheFileSystem() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.engine\\.(Rocks|EngineDirectory).*")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.nio.file..", "java.nio.channels..", "org.rocksdb..")
        .check(CLASSES);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("dev.flotilla.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
