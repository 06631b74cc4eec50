package dev.flotilla.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** How the manual calls a program that is not on the class path of the launcher's tests. */
public final class ManualCalls {
  private ManualCalls() {}

  /** The arguments of each different call of {@code flotilla PROGRAM} that has any. */
  public static List<List<String>> of(String program) throws IOException {
    Pattern call = Pattern.compile("(?m)(?:^|`|\\$ )(?:\\./)?flotilla " + program + " ([^`#\\n]+)");
    List<List<String>> calls = new ArrayList<>();
    for (Path folder : List.of(Checkout.ROOT, Checkout.ROOT.resolve("docs"))) {
      try (Stream<Path> files = Files.walk(folder, folder.endsWith("docs") ? 3 : 1)) {
        for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
          call.matcher(Files.readString(page))
              .results()
              .forEach(found -> calls.add(List.of(found.group(1).strip().split(" +"))));
        }
      }
    }
    return calls.stream().distinct().toList();
  }
}
