package dev.flotilla.simulation.mutants;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A class loader that prefers a mutant's classes and reloads every package that transitively
 * depends on them. All other classes are shared, so they are loaded and compiled only once.
 */
final class MutantLoader extends ClassLoader {
  static final String GENERATED = "dev.flotilla.proto.";

  static {
    registerAsParallelCapable();
  }

  private final Map<String, byte[]> mutated;
  private final Set<String> packages;

  MutantLoader(Map<String, byte[]> mutated, PackageUsers users, ClassLoader parent) {
    super(parent);
    this.mutated = mutated;
    this.packages = users.reaching(mutated.keySet());
  }

  /** Returns a simulator that runs the mutated code. */
  SeedRun simulator() {
    try {
      Class<?> inner = loadClass(InnerSeedRun.class.getName());
      return (SeedRun) inner.getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!packages.contains(PackageUsers.packageOf(name)) || isShared(name)) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : define(name);
    }
  }

  private static boolean isShared(String name) {
    return name.equals(SeedRun.class.getName()) || name.equals(SeedRun.Outcome.class.getName());
  }

  private Class<?> define(String name) throws ClassNotFoundException {
    byte[] bytes = mutated.get(name);
    if (bytes == null) {
      bytes = original(name);
    }
    if (bytes == null) {
      throw new ClassNotFoundException(name);
    }
    return defineClass(name, bytes, 0, bytes.length);
  }

  private byte @Nullable [] original(String name) throws ClassNotFoundException {
    String resource = name.replace('.', '/') + ".class";
    try (InputStream bytes = getParent().getResourceAsStream(resource)) {
      return bytes == null ? null : bytes.readAllBytes();
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }
}
