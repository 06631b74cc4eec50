package dev.flotilla.launcher.archive;

import dev.flotilla.backup.plugin.BackupPlugins;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;

/** Loads the backup plugins for S3 and encryption from jars outside the class path. */
public final class PluginLoader {
  /** The system property in which the start script passes the plugin directory. */
  private static final String DIRECTORY_PROPERTY = "flotilla.backupPlugins";

  private PluginLoader() {}

  public static BackupPlugins load() {
    return load(Path.of(System.getProperty(DIRECTORY_PROPERTY, "lib/backup")));
  }

  private static BackupPlugins load(Path directory) {
    List<URL> jars = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.jar")) {
      for (Path jar : files) {
        jars.add(jar.toUri().toURL());
      }
    } catch (IOException e) {
      throw pluginsNotFound(directory);
    }
    // The class loader stays open until the command exits.
    ClassLoader loader =
        new URLClassLoader(jars.toArray(URL[]::new), BackupPlugins.class.getClassLoader());
    return ServiceLoader.load(BackupPlugins.class, loader)
        .findFirst()
        .orElseThrow(() -> pluginsNotFound(directory));
  }

  private static CommandFailure pluginsNotFound(Path directory) {
    return CommandFailure.badConfiguration(
        "The libraries for S3 and encryption are not in " + directory + ".",
        "Install them as docs/start/install.md says.");
  }
}
