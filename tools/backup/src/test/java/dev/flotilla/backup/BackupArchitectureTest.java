package dev.flotilla.backup;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.nio.file.Files;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

final class BackupArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.flotilla.backup");

  @Test
  void packagesHaveNoCycles() {
    slices().matching("dev.flotilla.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void archiveCodeUsesNoThreadOrClock() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "..backup.archive", "..backup.write", "..backup.service", "..backup.verify")
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(Thread.class, System.class, Executors.class, Files.class)
        .check(CLASSES);
  }
}
