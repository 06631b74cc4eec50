package dev.flotilla.launcher.terminal;

import java.util.List;

/** Prints the startup banner of {@code flotilla up}. */
public final class Banner {
  private Banner() {}

  private static final List<String> LOGO =
      List.of(
          "    |\\      |\\      |\\",
          "    | \\     | \\     | \\",
          "    |__\\    |__\\    |__\\",
          "  \\____/  \\____/  \\____/");

  public static void print(Terminal terminal, String version, String subtitle) {
    terminal.line();
    for (int i = 0; i < LOGO.size(); i++) {
      String caption =
          switch (i) {
            case 1 -> "   " + terminal.bold("Flotilla") + " " + version;
            case 2 -> "  " + terminal.dim(subtitle);
            default -> "";
          };
      terminal.line(terminal.cyan(LOGO.get(i)) + caption);
    }
    terminal.line();
  }
}
