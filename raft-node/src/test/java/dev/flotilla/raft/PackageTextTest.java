package dev.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.ServerSocket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Compiles and runs the example program in package-info.java verbatim. */
@Isolated("replaces System.out")
final class PackageTextTest {
  private static final int MAX_LINES = 45;

  @TempDir private Path folder;

  private static String program() throws IOException {
    String text =
        Files.readString(Path.of("src/main/java/dev/flotilla/raft/package-info.java"))
            .replaceAll("(?m)^ \\* ?", "");
    String begin = "<pre>{@code\n";
    return text.substring(text.indexOf(begin) + begin.length(), text.indexOf("}</pre>"));
  }

  private static List<String> freeAddresses(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ServerSocket socket = new ServerSocket(0);
      sockets.add(socket);
      addresses.add("127.0.0.1:" + socket.getLocalPort());
    }
    for (ServerSocket socket : sockets) {
      socket.close();
    }
    return addresses;
  }

  @Test
  void theDocumentedCounterExampleCompilesAndPrints42() throws Exception {
    String program = program();
    assertThat(program.lines().count()).isLessThanOrEqualTo(MAX_LINES);
    Path source = Files.writeString(folder.resolve("Counter.java"), program);
    int errors =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-classpath",
                System.getProperty("java.class.path"),
                source.toString());
    assertThat(errors).isZero();

    List<String> arguments = new ArrayList<>(List.of(folder.resolve("data").toString()));
    arguments.addAll(freeAddresses(3));
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream console = System.out;
    try (URLClassLoader loader = new URLClassLoader(new URL[] {folder.toUri().toURL()})) {
      System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
      loader
          .loadClass("Counter")
          .getMethod("main", String[].class)
          .invoke(null, (Object) arguments.toArray(String[]::new));
    } finally {
      System.setOut(console);
    }
    assertThat(printed.toString(StandardCharsets.UTF_8).lines().toList()).endsWith("42");
  }
}
