package dev.flotilla.balancer.redis;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.redis.RedisCommands;
import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and verifies classes before their first use. A balancer that has had no traffic would
 * otherwise do that on its event loop, just when clients fail over to it.
 */
public final class ClassPreloader {
  private static final Logger log = LoggerFactory.getLogger(ClassPreloader.class);
  private static final String SUFFIX = ".class";

  private ClassPreloader() {}

  /** Preloads the packages through which a Redis command passes. */
  public static void preloadCommandPath() {
    // The first command is often slow enough to be recorded for SLOWLOG. Such an entry has a
    // protobuf map field, which needs the descriptors loaded.
    var _ = SlowEntry.getDescriptor();
    for (Class<?> member :
        List.of(ClassPreloader.class, RedisCommands.class, Layout.class, Command.class)) {
      try {
        preloadPackageOf(member);
      } catch (IOException | ClassNotFoundException | LinkageError e) {
        log.warn(
            "cannot preload {}, so the first commands will be slower", member.getPackageName(), e);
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
          var _ = Class.forName(type, false, member.getClassLoader()).getConstructors();
        }
      }
    }
  }
}
