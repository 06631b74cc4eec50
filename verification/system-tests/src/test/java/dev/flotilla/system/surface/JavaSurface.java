package dev.flotilla.system.surface;

import com.google.protobuf.Descriptors;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The public Java classes, and the gRPC methods, which the previous release's jars and nodes call
 * by name.
 */
final class JavaSurface {
  /** A class of each public package. */
  static final List<String> PUBLIC =
      List.of(
          "dev.flotilla.client.FlotillaClient",
          "dev.flotilla.client.shedlock.FlotillaLockProvider",
          "dev.flotilla.client.opentelemetry.OpenTelemetryTracer",
          "dev.flotilla.spring.FlotillaCache");

  private static final List<String> PROTOS =
      List.of(
          "access",
          "admin",
          "archive",
          "client",
          "control",
          "health",
          "kv",
          "mvcc",
          "raft",
          "recovery",
          "restore",
          "source");

  /** Begins the line of an abstract method. A class must not gain one. */
  static final String ABSTRACT = "abstract ";

  private final SortedSet<String> lines = new TreeSet<>();

  static SortedSet<String> lines() throws Exception {
    JavaSurface surface = new JavaSurface();
    for (String name : PUBLIC) {
      classesIn(load(name), load(name).getPackageName()).forEach(surface::describe);
    }
    for (String proto : PROTOS) {
      for (Class<?> type : generatedIn("dev.flotilla.proto." + proto + ".v1")) {
        for (Method method : type.getDeclaredMethods()) {
          if (method.getReturnType() == Descriptors.FileDescriptor.class
              && Modifier.isPublic(type.getModifiers())) {
            surface.describe((Descriptors.FileDescriptor) method.invoke(null));
          }
        }
      }
    }
    return surface.lines;
  }

  /** Searches each module that has generated classes. */
  private static List<Class<?>> generatedIn(String packageName) throws Exception {
    List<Class<?>> classes = new ArrayList<>();
    for (String member : List.of("kv.v1.Command", "client.v1.ClusterLayout", "exchange.v1.Call")) {
      classes.addAll(classesIn(load("dev.flotilla.proto." + member), packageName));
    }
    return classes;
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, JavaSurface.class.getClassLoader());
  }

  /** Lists the classes of a package in the jar or directory that {@code beside} was loaded from. */
  private static List<Class<?>> classesIn(Class<?> beside, String packageName)
      throws IOException, URISyntaxException, ClassNotFoundException {
    Path source = Path.of(beside.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<Class<?>> classes = new ArrayList<>();
    try (FileSystem jar = Files.isDirectory(source) ? null : FileSystems.newFileSystem(source)) {
      Path folder =
          (jar == null ? source : jar.getPath("/")).resolve(packageName.replace('.', '/'));
      try (Stream<Path> files = Files.exists(folder) ? Files.list(folder) : Stream.empty()) {
        for (String file : files.map(path -> path.getFileName().toString()).toList()) {
          if (file.endsWith(".class")) {
            classes.add(load(packageName + "." + file.replace(".class", "")));
          }
        }
      }
    }
    return classes;
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static boolean isVisible(Class<?> type) {
    return isVisible(type.getModifiers())
        && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
  }

  private void describe(Class<?> type) {
    if (!isVisible(type)) {
      return;
    }
    String name = text(type);
    lines.add("java " + name + (type.isInterface() ? " interface" : " class"));
    if (type.isSealed()) {
      // A new case breaks a switch without a default, unless that must cover the class itself.
      if (Modifier.isAbstract(type.getModifiers())) {
        lines.add(
            "java "
                + name
                + " permits "
                + Stream.of(type.getPermittedSubclasses())
                    .map(Class::getSimpleName)
                    .sorted()
                    .toList());
      }
    } else if (!Modifier.isFinal(type.getModifiers())) {
      lines.add("java " + name + " can be extended");
    }
    Stream.concat(
            Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
        .filter(parent -> parent != Object.class)
        .forEach(parent -> lines.add("java " + name + " is a " + text(parent)));
    for (Constructor<?> made : type.getDeclaredConstructors()) {
      if (isVisible(made.getModifiers())) {
        lines.add(
            "java "
                + name
                + " new"
                + list(made.getGenericParameterTypes())
                + thrown(made.getExceptionTypes()));
      }
    }
    for (Field field : type.getDeclaredFields()) {
      if (isVisible(field.getModifiers())) {
        lines.add("java " + name + " " + field.getName() + ": " + text(field.getGenericType()));
      }
    }
    for (Method method : type.getDeclaredMethods()) {
      if (isVisible(method.getModifiers()) && !method.isSynthetic()) {
        describe(name, method);
      }
    }
  }

  private void describe(String type, Method method) {
    String signature = method.getName() + list(method.getGenericParameterTypes());
    lines.add(
        "java %s %s%s: %s%s"
            .formatted(
                type,
                Modifier.isStatic(method.getModifiers()) ? "static " : "",
                signature,
                text(method.getGenericReturnType()),
                thrown(method.getExceptionTypes())));
    if (Modifier.isAbstract(method.getModifiers()) && !method.getDeclaringClass().isSealed()) {
      lines.add(ABSTRACT + type + " " + signature);
    }
  }

  private static String thrown(Type[] exceptions) {
    return exceptions.length == 0 ? "" : " throws " + list(exceptions);
  }

  private static String list(Type[] types) {
    return Stream.of(types).map(JavaSurface::text).collect(Collectors.joining(", ", "(", ")"));
  }

  private static String text(Type type) {
    return type.getTypeName().replace("dev.flotilla.", "").replaceAll("java\\.[a-z.]+", "");
  }

  private void describe(Descriptors.FileDescriptor file) {
    for (Descriptors.ServiceDescriptor service : file.getServices()) {
      for (Descriptors.MethodDescriptor call : service.getMethods()) {
        lines.add("proto " + call.getFullName());
      }
    }
  }
}
