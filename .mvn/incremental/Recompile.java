import static java.util.stream.Collectors.joining;

import java.io.File;
import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/**
 * The incremental compiler of {@code launcher/build.sh}, which saves Maven's start and its
 * compilation of whole modules. It compiles edited Java files into a copy of a program's jars,
 * together with the files that name a {@link Declaration} which has changed.
 *
 * <p>It fails on a compile error, and on a change whose users it cannot find by name. The script
 * then discards the copy and runs Maven.
 */
final class Recompile {
  private static final String SOURCE_ROOT = "/src/main/java/";
  private static final ToolProvider JAVAC = ToolProvider.findFirst("javac").orElseThrow();

  private final List<Path> jars;
  private final Path work;
  private final Set<String> changedNames = new HashSet<>();

  private Recompile(Path lib, Path work) throws IOException {
    this.jars = filesIn(lib, 1);
    this.work = work;
  }

  /**
   * Takes the folder of the jars, a folder for temporary files, the modules with each after those
   * that it depends on, and the edited files. Standard input lists all sources. Lists have one
   * entry in each line.
   */
  public static void main(String[] args) throws IOException {
    Recompile compiler = new Recompile(Path.of(args[0]), Path.of(args[1]));
    List<String> sources = new String(System.in.readAllBytes()).lines().toList();
    for (String module : args[2].lines().toList()) {
      compiler.update(javaFilesOf(module, sources.stream()), javaFilesOf(module, args[3].lines()));
    }
  }

  private static List<String> javaFilesOf(String module, Stream<String> files) {
    return files.filter(file -> file.startsWith(module + "/") && file.endsWith(".java")).toList();
  }

  /** Updates the jar of one module. */
  private void update(List<String> sources, List<String> edited) throws IOException {
    Set<String> stale = new TreeSet<>(edited);
    stale.addAll(namingAChange(sources));
    if (stale.isEmpty()) {
      return;
    }
    String anyClass = classOf(stale.iterator().next());
    Map<String, byte[]> before;
    Map<String, byte[]> after;
    try (FileSystem jar = FileSystems.newFileSystem(jarWith(anyClass))) {
      int release = ClassFile.of().parse(jar.getPath(anyClass)).majorVersion() - 44;
      // A constant may be computed from one that has changed, so the changes can spread.
      do {
        before = classesOf(stale, jar);
        after = compile(stale, release);
        noteChanges(Declaration.allOf(before.values()), Declaration.allOf(after.values()));
      } while (stale.addAll(namingAChange(sources)));

      for (String name : before.keySet()) {
        Files.delete(jar.getPath(name));
      }
      for (Map.Entry<String, byte[]> each : after.entrySet()) {
        Files.write(jar.getPath(each.getKey()), each.getValue());
      }
    }
    stale.forEach(source -> System.out.println("Compiled " + source));
  }

  private void noteChanges(Set<Declaration> before, Set<Declaration> after) {
    for (Declaration each : Stream.concat(before.stream(), after.stream()).toList()) {
      if (before.contains(each) != after.contains(each)) {
        require(!each.name().isEmpty(), "any file may depend on the change of " + each.owner());
        changedNames.add(each.name());
      }
    }
  }

  private List<String> namingAChange(List<String> sources) throws IOException {
    List<String> found = new ArrayList<>();
    for (String source : changedNames.isEmpty() ? List.<String>of() : sources) {
      String text = Files.readString(Path.of(source));
      if (changedNames.stream().anyMatch(name -> hasWord(text, name))) {
        found.add(source);
      }
    }
    return found;
  }

  private static boolean hasWord(String text, String word) {
    for (int at = text.indexOf(word, 1); at > 0; at = text.indexOf(word, at + 1)) {
      int end = at + word.length();
      if (!Character.isJavaIdentifierPart(text.charAt(at - 1))
          && (end == text.length() || !Character.isJavaIdentifierPart(text.charAt(end)))) {
        return true;
      }
    }
    return false;
  }

  /** Compiles with the options of pom.xml. RebuildIT checks that the classes are the same. */
  private Map<String, byte[]> compile(Set<String> sources, int release) throws IOException {
    Path output = Files.createTempDirectory(work, "classes");
    String classPath = jars.stream().map(Path::toString).collect(joining(File.pathSeparator));
    List<String> arguments = new ArrayList<>(sources);
    arguments.addAll(List.of("-g", "-parameters", "-proc:none", "-Xpkginfo:always", "-nowarn"));
    arguments.addAll(List.of("-encoding", "UTF-8", "--release", Integer.toString(release)));
    arguments.addAll(List.of("-cp", classPath, "-sourcepath", "", "-d", output.toString()));
    int status = JAVAC.run(System.out, System.out, arguments.toArray(String[]::new));
    require(status == 0, "the files do not compile on their own");
    Map<String, byte[]> classes = new HashMap<>();
    for (Path file : filesIn(output, Integer.MAX_VALUE)) {
      classes.put(output.relativize(file).toString(), Files.readAllBytes(file));
    }
    return classes;
  }

  /** Reads the classes that were compiled from these sources. */
  private static Map<String, byte[]> classesOf(Set<String> sources, FileSystem jar)
      throws IOException {
    List<Path> wanted = sources.stream().map(each -> jar.getPath(belowRoot(each))).toList();
    Map<String, byte[]> classes = new HashMap<>();
    for (Path folder : wanted.stream().map(Path::getParent).distinct().toList()) {
      for (Path file : filesIn(folder, 1)) {
        byte[] bytes = Files.readAllBytes(file);
        if (file.toString().endsWith(".class")
            && wanted.contains(folder.resolve(sourceOf(bytes)))) {
          classes.put(file.toString(), bytes);
        }
      }
    }
    return classes;
  }

  private static String sourceOf(byte[] classFile) {
    var attribute = ClassFile.of().parse(classFile).findAttribute(Attributes.sourceFile());
    return attribute.orElseThrow().sourceFile().stringValue();
  }

  private Path jarWith(String entry) throws IOException {
    List<Path> found = new ArrayList<>();
    for (Path jar : jars) {
      if (jar.getFileName().toString().startsWith("flotilla-")) {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
          if (zip.getEntry(entry) != null) {
            found.add(jar);
          }
        }
      }
    }
    require(found.size() == 1, found.size() + " of the program's jars have " + entry);
    return found.getFirst();
  }

  private static String classOf(String source) {
    return belowRoot(source).replaceFirst("java$", "class");
  }

  private static String belowRoot(String source) {
    return source.substring(source.indexOf(SOURCE_ROOT) + SOURCE_ROOT.length());
  }

  private static List<Path> filesIn(Path folder, int depth) throws IOException {
    try (Stream<Path> files = Files.walk(folder, depth)) {
      return files.filter(Files::isRegularFile).sorted().toList();
    }
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      System.out.println("Maven has to build this: " + otherwise);
      System.exit(1);
    }
  }
}
