package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.RedisCommands;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LazyLuaTest {
  @Test
  void aBalancerWithoutScriptsLoadsNothingOfLua() throws Exception {
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      path.add(new File(entry).toURI().toURL());
    }
    List<String> loaded = new ArrayList<>();
    try (URLClassLoader fresh =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            loaded.add(name);
            return super.findClass(name);
          }
        }) {
      fresh.loadClass(RedisCommands.class.getName()).getMethod("builder").invoke(null);
    }
    assertThat(loaded)
        .contains(ScriptCommands.class.getName())
        .noneMatch(name -> name.startsWith("org.luaj.") || name.contains(".lua.vm."));
  }
}
