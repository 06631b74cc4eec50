package dev.flotilla.launcher.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.AccessDeniedException;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class DeniedFileTest {
  @CommandLine.Command(name = "denied")
  static final class Denied implements Callable<Integer> {
    @Override
    public Integer call() throws AccessDeniedException {
      throw new AccessDeniedException("/data");
    }
  }

  @Test
  void aFolderOfAnotherUserIsExplained() {
    CommandRun run = new CommandRun();
    CommandLine commands = CommandTree.of(run.terminal).addSubcommand(new Denied());
    assertThat(commands.execute("denied")).isEqualTo(1);
    assertThat(run.err()).contains("Permission denied: /data.", "owner");
  }
}
