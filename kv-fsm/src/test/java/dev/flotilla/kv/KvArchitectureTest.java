package dev.flotilla.kv;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** The walls of this module. */
class KvArchitectureTest {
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
    "java.nio", // buffers; files and channels are in packages below
    "dev.flotilla.kv..",
    "dev.flotilla.mvcc..",
    "dev.flotilla.proto.kv.v1..",
    "dev.flotilla.proto.mvcc.v1..",
    "dev.flotilla.range..",
    "dev.flotilla.slot..",
    "dev.flotilla.raft.fsm..",
  };

  private final JavaClasses classes =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.flotilla.kv", "dev.flotilla.mvcc");

  /** No clock, no thread, no randomness, no file: a state machine is a function of its log. */
  @Test
  void theStateMachineKnowsOnlyItsProtocolItsEngineAndItsWall() {
    classes()
        .that()
        .resideInAnyPackage("dev.flotilla.kv", "dev.flotilla.kv.state", "dev.flotilla.mvcc")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(STATE_MACHINE)
        .check(classes);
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
        .check(classes);
  }

  @Test
  void enginesDoNotKnowWhatTheyKeep() {
    noClasses()
        .that()
        .resideInAPackage("dev.flotilla.kv.engine")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.flotilla.kv",
            "dev.flotilla.kv.state",
            "dev.flotilla.mvcc",
            "dev.flotilla.proto..",
            "dev.flotilla.slot..")
        .check(classes);
  }

  @Test
  void stateMachinesShareOnlyWhatIsMadeForIt() {
    noClasses()
        .that()
        .resideInAnyPackage("dev.flotilla.kv.state", "dev.flotilla.mvcc")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("dev.flotilla.kv", "dev.flotilla.proto.kv.v1..")
        .check(classes);
  }

  @Test
  void ofTheNodeOnlyItsDiskIsSeenByEngines() {
    noClasses()
        .should()
        .dependOnClassesThat(
            resideInAPackage("dev.flotilla.raft..")
                .and(not(resideInAnyPackage("dev.flotilla.raft.env..", "dev.flotilla.raft.fsm.."))))
        .check(classes);
  }

  @Test
  void onlyTheRocksDbEngineTouchesTheFileSystem() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.engine\\.(Rocks|EngineFolders).*")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.nio.file..", "java.nio.channels..", "org.rocksdb..")
        .check(classes);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("dev.flotilla.(**)").should().beFreeOfCycles().check(classes);
  }
}
