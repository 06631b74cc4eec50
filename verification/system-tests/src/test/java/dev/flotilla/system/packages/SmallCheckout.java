package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A git repository with Flotilla's own start script and build, and a program of a few classes. The
 * module {@code launcher} depends on {@code redis}, which depends on {@code proto/kv}.
 */
record SmallCheckout(Path root) {
  static final String MESSAGES = "proto/src/main/protobuf/flotilla/kv/v1/kv.proto";
  static final String LIMITS = "redis/src/main/java/dev/flotilla/redis/Limits.java";
  static final String DERIVED = "redis/src/main/java/dev/flotilla/redis/Derived.java";
  static final String GREETER = "redis/src/main/java/dev/flotilla/redis/Greeter.java";
  static final String UNUSED = "redis/src/main/java/dev/flotilla/redis/Unused.java";
  static final String RESOURCE = "redis/src/main/resources/unused.txt";
  static final String MAIN = "launcher/src/main/java/dev/flotilla/launcher/Main.java";
  static final String PICOCLI = dependency("info.picocli", "picocli");

  private static final String PROGRAM_BUILD =
      """
      <properties><jar.directory>${project.build.directory}/flotilla/lib</jar.directory></properties>
      <build><plugins><plugin><artifactId>maven-dependency-plugin</artifactId></plugin></plugins></build>
      """;

  static SmallCheckout create(Path root) throws IOException, InterruptedException {
    SmallCheckout checkout = new SmallCheckout(Files.createDirectories(root));
    for (String path :
        List.of(
            "flotilla", "launcher/build.sh", ".mvn", ".gitignore", "pom.xml", "proto/kv/pom.xml")) {
      Files.createDirectories(root.resolve(path).getParent());
      checkout.shell("cp -R '" + CHECKOUT.resolve(path) + "' " + path);
    }
    checkout.write(
        "pom.xml",
        checkout
            .read("pom.xml")
            .replaceFirst(
                "(?s)<modules>.*</modules>",
                """
                <modules>
                  <module>proto/kv</module>
                  <module>redis</module>
                  <module>launcher</module>
                </modules>
                """));
    checkout.writePom("redis", dependency("dev.flotilla", "flotilla-proto-kv") + PICOCLI, "");
    checkout.writePom("launcher", dependency("dev.flotilla", "flotilla-redis"), PROGRAM_BUILD);
    checkout.writeSources();
    checkout.shell(
        "git init -q -b main && git config user.name Test && git config user.email test@localhost"
            + " && git add . && git commit -q -m Begin");
    return checkout;
  }

  private void writeSources() throws IOException {
    write(
        MESSAGES,
        """
        syntax = "proto3";
        option java_multiple_files = true;
        option java_package = "kv";
        message Put { string key = 1; }
        message Spare {}
        """);
    String redis = "package dev.flotilla.redis;\n";
    write(
        LIMITS,
        redis
            + """
            public final class Limits {
              public static final int MAX = 10;
              public static int width() { return 1; }
              public static String text(String name) { return "first " + name; }
            }
            """);
    write(
        DERIVED,
        redis + "public final class Derived { public static final int TWICE = 2 * Limits.MAX; }");
    write(GREETER, redis + "public interface Greeter { Object greet(); }");
    write(UNUSED, redis + "final class Unused { Object inner = new Object() {}; }");
    write(RESOURCE, "");
    write(
        MAIN,
        """
        package dev.flotilla.launcher;
        import dev.flotilla.redis.*;
        public final class Main {
          public static void main(String[] files) {
            Greeter greeter = () -> "hello";
            System.out.println("twice=" + Derived.TWICE);
            System.out.println("width=" + Limits.width());
            System.out.println("text=" + Limits.text("text"));
            System.out.println("field=" + kv.Put.KEY_FIELD_NUMBER);
            System.out.println("picocli=" + picocli.CommandLine.VERSION);
            for (var method : greeter.getClass().getDeclaredMethods()) {
              System.out.println("lambda=" + method.getName());
            }
            for (String file : files) {
              System.out.println("copies=" + Main.class.getClassLoader().resources(file).count());
            }
          }
        }
        """);
  }

  private void writePom(String module, String dependencies, String rest) throws IOException {
    String parent = read("proto/kv/pom.xml").replaceFirst("(?s)<relativePath>.*", "</parent>");
    write(
        module + "/pom.xml",
        "%s\n<artifactId>flotilla-%s</artifactId>\n<dependencies>\n%s</dependencies>\n%s</project>"
            .formatted(parent, module, dependencies, rest));
  }

  private static String dependency(String group, String artifact) {
    return "<dependency><groupId>%s</groupId>\n<artifactId>%s</artifactId></dependency>\n"
        .formatted(group, artifact);
  }

  SmallCheckout copyTo(Path other) throws IOException, InterruptedException {
    shell("cp -Rp . '" + other + "'");
    return new SmallCheckout(other);
  }

  String read(String file) throws IOException {
    return Files.readString(root.resolve(file));
  }

  Path write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    return Files.writeString(root.resolve(file), text);
  }

  void edit(String file, String from, String to) throws IOException {
    assertThat(read(file)).contains(from);
    write(file, read(file).replace(from, to));
  }

  /** Runs the program, which also prints how often each of these files is on its class path. */
  List<String> start(String files) throws IOException, InterruptedException {
    return shell("./flotilla " + files).out().lines().toList();
  }

  List<String> start() throws IOException, InterruptedException {
    return start("");
  }

  Workplace.Result shell(String command) throws IOException, InterruptedException {
    Workplace.Result result = attempt(command);
    assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
    return result;
  }

  /** The output goes into the parent folder, where git does not see it. */
  Workplace.Result attempt(String command) throws IOException, InterruptedException {
    Map<String, String> variables =
        Map.of(
            "JAVA_HOME", System.getProperty("java.home"),
            "MAVEN_OPTS", "-XX:TieredStopAtLevel=1",
            "FLOTILLA_PREPARED", "");
    return new Workplace(root.getParent(), variables)
        .attempt("sh", "-c", "cd \"$0\" && " + command, root);
  }
}
