package dev.flotilla.bench;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

class BenchArchitectureTest {

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.flotilla.bench");

  /**
   * These classes also run with the clients of other databases, which bring different library
   * versions.
   */
  @Test
  void driverAndLoadPackagesDependOnlyOnAllowedLibraries() {
    classes()
        .that()
        .resideInAnyPackage(
            "dev.flotilla.bench.driver", "dev.flotilla.bench.load", "dev.flotilla.bench.client")
        .and()
        .haveSimpleNameNotStartingWith("Flotilla")
        .and()
        .haveNameNotMatching(".*\\.(Etcd|Redis).*")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "java..",
            "com.sun.management..",
            "org.HdrHistogram..",
            "org.jspecify..",
            "tools.jackson..",
            "dev.flotilla.bench.driver",
            "dev.flotilla.bench.load",
            "dev.flotilla.bench.client")
        .check(CLASSES);
  }

  @Test
  void onlyMicrobenchmarksDependOnServerInternals() {
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.flotilla.bench.micro..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("dev.flotilla.raft..", "dev.flotilla.kv..", "dev.flotilla.launcher..")
        .check(CLASSES);
  }
}
