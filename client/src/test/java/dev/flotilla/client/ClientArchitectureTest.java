package dev.flotilla.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.flotilla.common.net.Backoff;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Checks the dependency rules of the client's packages. */
final class ClientArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.flotilla.client");

  @Test
  void theClientDependsOnNoServerOrToolModule() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.flotilla.raft..",
            "dev.flotilla.kv..",
            "dev.flotilla.balancer..",
            "dev.flotilla.launcher..",
            "dev.flotilla.simulation..",
            "dev.flotilla.bench..")
        .check(CLASSES);
  }

  /** The client must work in applications without Spring, or with a different version of it. */
  @Test
  void noFrameworkIsNeeded() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.springframework..", "jakarta..", "javax.inject..")
        .check(CLASSES);
    noClasses()
        .that()
        .doNotHaveSimpleName("ClientMeters")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.micrometer..")
        .because("it is optional")
        .check(CLASSES);
    noClasses()
        .that()
        .resideOutsideOfPackage("..client.opentelemetry")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.opentelemetry..", "..client.opentelemetry")
        .because("it is optional")
        .check(CLASSES);
  }

  @Test
  void theRootPackageIsAllThatUsersSee() {
    DescribedPredicate<List<JavaClass>> known =
        DescribedPredicate.describe(
            "of Java or of the root package",
            types ->
                types.stream()
                    .map(JavaClass::getBaseComponentType)
                    .allMatch(type ->
                        type.isPrimitive()
                            || type.getPackageName().startsWith("java.")
                            || type.getPackageName().equals("dev.flotilla.client")));
    methods()
        .that()
        .arePublic()
        .and()
        .areDeclaredInClassesThat()
        .resideInAPackage("dev.flotilla.client")
        .and()
        .areDeclaredInClassesThat()
        .arePublic()
        .should()
        .haveRawParameterTypes(known)
        .andShould()
        .haveRawReturnType(
            DescribedPredicate.describe(
                "of Java or of the root package", type -> known.test(List.of(type))))
        .check(CLASSES);
  }

  @Test
  void theRingDependsOnlyOnSlotsAndClientProtos() {
    classes()
        .that()
        .resideInAPackage("..ring..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "java..",
            "org.jspecify..",
            "dev.flotilla.common.slot..",
            "dev.flotilla.proto.client..",
            "dev.flotilla.client.ring..")
        .check(CLASSES);
  }

  @Test
  void routingKnowsNoHttpSpringThreadsOrSockets() {
    classes()
        .that()
        .resideInAnyPackage("..routing..", "..coordinator..")
        .should()
        .onlyDependOnClassesThat(
            JavaClass.Predicates.resideInAnyPackage(
                    "java.lang..",
                    "java.nio..",
                    "java.io..",
                    "java.security..",
                    "java.time..",
                    "java.util..",
                    "org.jspecify..",
                    "com.google.protobuf..",
                    "com.github.benmanes.caffeine..",
                    "io.github.resilience4j..",
                    "dev.flotilla.common.slot..",
                    "dev.flotilla.common.range..",
                    "dev.flotilla.proto..",
                    "dev.flotilla.common.audit..",
                    "dev.flotilla.common.expiry..",
                    "dev.flotilla.common.level..",
                    "dev.flotilla.common.link..",
                    "dev.flotilla.common.liveness..",
                    "dev.flotilla.common.operation..",
                    "dev.flotilla.common.size..",
                    "dev.flotilla.common.task..",
                    "dev.flotilla.client.ring..",
                    "dev.flotilla.client.coordinator..",
                    "dev.flotilla.client.routing..")
                // Backoff only computes pauses, unlike the rest of its package.
                .or(JavaClass.Predicates.equivalentTo(Backoff.class)))
        .check(CLASSES);
  }

  @Test
  void routingPackagesDependOnlyOnLowerLayers() {
    String routing = "dev.flotilla.client.routing";
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .layer("shared")
        .definedBy(routing)
        .layer("request")
        .definedBy(routing + ".request")
        .layer("leader")
        .definedBy(routing + ".leader")
        .layer("scan")
        .definedBy(routing + ".scan")
        .layer("cache")
        .definedBy(routing + ".cache")
        .layer("call")
        .definedBy(routing + ".call")
        .whereLayer("shared")
        .mayNotAccessAnyLayer()
        .whereLayer("request")
        .mayOnlyAccessLayers("shared")
        .whereLayer("leader")
        .mayOnlyAccessLayers("shared")
        .whereLayer("scan")
        .mayOnlyAccessLayers("shared", "request")
        .whereLayer("cache")
        .mayOnlyAccessLayers("shared")
        .whereLayer("call")
        .mayOnlyAccessLayers("shared", "request", "leader", "cache")
        .check(CLASSES);
  }

  /** These classes are public only because the router is in another package. */
  @Test
  void onlyTheRouterSeesLeadersAndTheBytesOfRequests() {
    noClasses()
        .that()
        .resideOutsideOfPackages("..routing.call", "..routing.leader", "..routing.request")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            ".*\\.routing\\.(leader\\..*|request\\.(Slot|Batch|Bytes|Keyspace)Request)")
        .check(CLASSES);
  }

  /**
   * The simulator runs the routing code unchanged, so that code must not read the system clock,
   * start threads or create a source of randomness.
   */
  @Test
  void routingIsDeterministic() {
    noClasses()
        .that()
        .resideInAnyPackage("..routing..", "..coordinator..", "..ring..")
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(Math.class, "random")
        .orShould()
        .callMethod(UUID.class, "randomUUID")
        .orShould()
        .callMethod(Thread.class, "start")
        .orShould()
        .callMethod(Thread.class, "sleep", long.class)
        .orShould()
        .dependOnClassesThat()
        .haveNameMatching(
            "java\\.util\\.concurrent\\.(Executor.*|.*Executor|ForkJoin.*|ThreadLocalRandom)")
        .orShould()
        .dependOnClassesThat()
        .haveNameMatching("java\\.util\\.(Random|Timer)|java\\.security\\.SecureRandom")
        .check(CLASSES);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("dev.flotilla.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
