package dev.flotilla.launcher.commands;

import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code flotilla completion}, which prints a tab completion script for bash or zsh. */
@Command(
    name = "completion",
    description = {"Prints a shell script for tab completion."},
    footer = {
      "  source <(flotilla completion bash)       in this shell",
      "  flotilla completion bash > ~/.local/share/bash-completion/completions/flotilla",
      "                                           in every bash that has bash-completion",
      "  echo 'source <(flotilla completion zsh)' >> ~/.zshrc      in every zsh"
    })
public final class CompletionCommand implements Callable<Integer> {

  enum Shell {
    bash,
    zsh
  }

  private static final String ZSH_PREAMBLE =
      """
      # zsh completes with scripts for bash once it is told to.
      if ! type compdef > /dev/null 2>&1; then
        autoload -U +X compinit && compinit
      fi
      autoload -U +X bashcompinit && bashcompinit

      """;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin private OutputOption output = new OutputOption();

  @Parameters(paramLabel = "SHELL", description = "bash or zsh.")
  private Shell shell = Shell.bash;

  private final Terminal terminal;

  public CompletionCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    CommandSpec root = spec.root();
    String script = AutoComplete.bash(root.name(), root.commandLine());
    String text = shell == Shell.zsh ? ZSH_PREAMBLE + script : script;
    output.print(
        terminal, Json.object("shell", shell.name(), "script", text), text.stripTrailing());
    return ExitCode.DONE;
  }
}
