package dev.flotilla.balancer;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks the dependency rules of the balancer's packages. */
final class BalancerArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.flotilla.balancer");

  @Test
  void theBalancerDependsOnNoServerOrToolModule() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.flotilla.raft..",
            "dev.flotilla.kv..",
            "dev.flotilla.mvcc..",
            "dev.flotilla.launcher..",
            "dev.flotilla.simulation..",
            "dev.flotilla.bench..")
        .check(CLASSES);
  }

  @Test
  void theViewKnowsNoHttpSpringThreadsOrSockets() {
    noClasses()
        .that()
        .resideInAPackage("..view..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "..balancer.http..",
            "..balancer.wire..",
            "org.springframework..",
            "jakarta..",
            "io.grpc..",
            "java.net..")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .dependOnClassesThat()
        .haveNameMatching("java\\.util\\.concurrent\\.(Executor.*|.*Executor|ForkJoin.*)")
        .check(CLASSES);
  }

  @Test
  void onlyTheWebAndTheOperatorsControllersKnowSpring() {
    noClasses()
        .that()
        .resideOutsideOfPackages("..balancer.web..", "..balancer.operator..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.springframework..", "reactor..")
        .check(CLASSES);
  }

  /** {@code OtlpSpans} is loaded only if a tracing endpoint is configured. */
  @Test
  void oneClassKnowsOpenTelemetry() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.OtlpSpans(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(CLASSES);
  }

  @Test
  void protocolPackagesDoNotDependOnEachOther() {
    slices()
        .matching("dev.flotilla.balancer.(api|compat|exchange|etcd|redis)..")
        .should()
        .notDependOnEachOther()
        .check(CLASSES);
  }

  @Test
  void sharedPackagesDoNotDependOnProtocolPackages() {
    noClasses()
        .that()
        .resideInAPackage("dev.flotilla.balancer.[access|calls|admission|http|lease|watch]..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.flotilla.balancer.[api|compat|exchange|etcd|redis]..")
        .check(CLASSES);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("dev.flotilla.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
