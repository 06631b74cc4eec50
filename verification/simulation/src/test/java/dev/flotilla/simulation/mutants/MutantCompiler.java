package dev.flotilla.simulation.mutants;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/** Patches the sources of a mutant and compiles just those against everything else. */
final class MutantCompiler {
  private static final List<String> MODULES =
      List.of("raft-node", "kv-fsm", "control", "tools/backup", "redis", "common", "client");

  private final List<Path> classPath;
  private final JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();

  /** The source files by file name. Of two types with one name, the earlier module's counts. */
  private final Map<String, Path> sourceFiles = new TreeMap<>();

  private @Nullable StandardJavaFileManager files;

  MutantCompiler(Path repository, List<Path> classPath) throws IOException {
    this.classPath = classPath;
    for (String module : MODULES) {
      try (Stream<Path> found = Files.walk(repository.resolve(module).resolve("src/main/java"))) {
        found.forEach(file -> sourceFiles.putIfAbsent(file.getFileName().toString(), file));
      }
    }
  }

  /** The mutant's sources, by the names of their types. */
  Map<String, String> patch(Mutant mutant) throws IOException {
    Map<String, String> sources = new LinkedHashMap<>();
    for (Mutant.Edit edit : mutant.edits()) {
      String source = sources.get(edit.type());
      if (source == null) {
        source = Files.readString(fileOf(edit.type()));
      }
      sources.put(edit.type(), patched(mutant, edit, source));
    }
    return sources;
  }

  /** The mutant's classes, by name. */
  synchronized Map<String, byte[]> compile(Mutant mutant) throws IOException {
    Map<String, String> sources = patch(mutant);
    List<JavaFileObject> units = new ArrayList<>();
    for (Map.Entry<String, String> source : sources.entrySet()) {
      units.add(new Source(fileOf(source.getKey()), source.getValue()));
    }
    StringWriter messages = new StringWriter();
    Classes classes = new Classes(files());
    List<String> options = List.of("-proc:none", "-nowarn", "-parameters", "-g");
    if (!compiler.getTask(messages, classes, null, options, null, units).call()) {
      throw new AssertionError("mutant " + mutant.name() + " does not compile:\n" + messages);
    }
    return classes.made();
  }

  /** Opening the class path takes longer than compiling a mutant, so all mutants share it. */
  private StandardJavaFileManager files() throws IOException {
    if (files == null) {
      files = compiler.getStandardFileManager(null, null, null);
      files.setLocationFromPaths(StandardLocation.CLASS_PATH, classPath);
    }
    return files;
  }

  /** Returns a type's source file, in whichever package it is. */
  private Path fileOf(String type) {
    return Optional.ofNullable(sourceFiles.get(type + ".java"))
        .orElseThrow(() -> new AssertionError("no module under test has a type " + type));
  }

  /**
   * Applies an edit. Fails unless its snippet occurs exactly once, so that a mutant is updated when
   * the code changes.
   */
  private static String patched(Mutant mutant, Mutant.Edit edit, String source) {
    String anyBlanks =
        Arrays.stream(edit.original().strip().split("\\s+"))
            .map(Pattern::quote)
            .collect(Collectors.joining("\\s+"));
    Matcher matcher = Pattern.compile(anyBlanks).matcher(source);
    List<MatchResult> places = matcher.results().toList();
    if (places.size() != 1) {
      throw new AssertionError(
          "mutant %s: its snippet stands %d times in %s: %s"
              .formatted(mutant.name(), places.size(), edit.type(), edit.original()));
    }
    return source.substring(0, places.getFirst().start())
        + edit.replacement()
        + source.substring(places.getFirst().end());
  }

  private static final class Source extends SimpleJavaFileObject {
    private final String text;

    Source(Path file, String text) {
      super(file.toUri(), Kind.SOURCE);
      this.text = text;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
      return text;
    }
  }

  /** Keeps class files in memory. */
  private static final class Classes extends ForwardingJavaFileManager<StandardJavaFileManager> {
    private final Map<String, ByteArrayOutputStream> outputs = new TreeMap<>();

    Classes(StandardJavaFileManager files) {
      super(files);
    }

    Map<String, byte[]> made() {
      Map<String, byte[]> made = new TreeMap<>();
      outputs.forEach((name, bytes) -> made.put(name, bytes.toByteArray()));
      return made;
    }

    @Override
    public JavaFileObject getJavaFileForOutput(
        JavaFileManager.Location location,
        String className,
        JavaFileObject.Kind kind,
        FileObject sibling) {
      URI uri = URI.create("memory:///" + className.replace('.', '/') + kind.extension);
      return new SimpleJavaFileObject(uri, kind) {
        @Override
        public OutputStream openOutputStream() {
          ByteArrayOutputStream bytes = new ByteArrayOutputStream();
          outputs.put(className, bytes);
          return bytes;
        }
      };
    }
  }
}
