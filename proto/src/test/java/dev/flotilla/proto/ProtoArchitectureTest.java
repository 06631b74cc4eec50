package dev.flotilla.proto;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class ProtoArchitectureTest {
  /**
   * Matches the generated messages and builders, which make up most of the module and are skipped.
   * Their small {@code OrBuilder} interfaces reference the same types and are checked instead.
   */
  private static final Pattern BULK =
      Pattern.compile(".*/proto/\\w+/v\\d+/[\\w$]+(?<!OrBuilder|Grpc)\\.class");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(file -> !file.matches(BULK))
          .importPackages(
              "dev.flotilla.memory",
              "dev.flotilla.net",
              "dev.flotilla.proto",
              "dev.flotilla.range",
              "dev.flotilla.slot",
              "dev.flotilla.text",
              "dev.flotilla.tls");

  @Test
  void packagesHaveNoCycles() {
    slices().matching("dev.flotilla.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
