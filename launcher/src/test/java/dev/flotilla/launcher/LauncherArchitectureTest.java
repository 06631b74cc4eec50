package dev.flotilla.launcher;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.flotilla.launcher.commands.CommandTree;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Command;

final class LauncherArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.flotilla.launcher");

  /** What commands share belongs in a package that has no command. */
  @Test
  void onlyTheCommandTreeDependsOnCommandPackages() {
    String tree = CommandTree.class.getPackageName();
    Set<String> packages =
        CLASSES.stream()
            .filter(LauncherArchitectureTest::declaresCommand)
            .map(JavaClass::getPackageName)
            .filter(name -> !name.equals(tree))
            .collect(Collectors.toSet());

    assertThat(packages).contains("dev.flotilla.launcher.data", "dev.flotilla.launcher.local");
    for (String commands : packages) {
      noClasses()
          .that()
          .resideOutsideOfPackages(commands, tree)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(commands)
          .check(CLASSES);
    }
  }

  private static boolean declaresCommand(JavaClass type) {
    return type.isAnnotatedWith(Command.class)
        || type.getMethods().stream().anyMatch(method -> method.isAnnotatedWith(Command.class));
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("dev.flotilla.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
