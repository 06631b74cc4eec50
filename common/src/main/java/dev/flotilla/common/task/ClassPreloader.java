package dev.flotilla.common.task;

import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and verifies classes before their first use. A server would otherwise do that on threads
 * that all its clients share, just when it takes over from another or begins a new kind of work.
 */
public final class ClassPreloader {
  private static final Logger log = LoggerFactory.getLogger(ClassPreloader.class);
  private static final String SUFFIX = ".class";

  private ClassPreloader() {}

  public static void preloadPackagesOf(List<Class<?>> members) {
    for (Class<?> member : members) {
      try {
        preloadPackageOf(member);
      } catch (IOException | ClassNotFoundException | LinkageError e) {
        log.warn(
            "cannot preload {}, so the first requests will be slower", member.getPackageName(), e);
      }
    }
  }

  /** Preloads the class's package and its subpackages, unless the class is not in a jar. */
  static void preloadPackageOf(Class<?> member) throws IOException, ClassNotFoundException {
    URL file = member.getResource(member.getSimpleName() + SUFFIX);
    if (file == null || !(file.openConnection() instanceof JarURLConnection connection)) {
      return;
    }
    connection.setUseCaches(false);
    try (JarFile jar = connection.getJarFile()) {
      for (JarEntry entry : jar.stream().toList()) {
        String name = entry.getName().replace('/', '.');
        if (name.startsWith(member.getPackageName() + ".") && name.endsWith(SUFFIX)) {
          String type = name.substring(0, name.length() - SUFFIX.length());
          // getConstructors() makes the JVM link and verify the class. The class is not
          // initialized, so its static initializers still run at its first real use.
          var unused = Class.forName(type, false, member.getClassLoader()).getConstructors();
        }
      }
    }
  }
}
