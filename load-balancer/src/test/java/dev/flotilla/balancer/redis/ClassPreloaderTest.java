package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

final class ClassPreloaderTest {
  @Test
  void onePackageOfAJarIsLoaded() throws Exception {
    URL[] jar = {Level.class.getProtectionDomain().getCodeSource().getLocation()};
    List<String> loaded = new ArrayList<>();
    try (var loader =
        new URLClassLoader(jar, null) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            loaded.add(name);
            return super.findClass(name);
          }
        }) {
      ClassPreloader.preloadPackageOf(loader.loadClass(Level.class.getName()));
    }
    assertThat(loaded).contains("org.slf4j.event.EventConstants").doesNotContain("org.slf4j.MDC");
  }
}
