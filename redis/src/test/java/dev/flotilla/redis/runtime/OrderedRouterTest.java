package dev.flotilla.redis.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.request.KvService;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OrderedRouterTest {
  /** A default method would silently replace the router's own. */
  @Test
  void itInheritsOnlyTheMethodsThatAreBuiltOnOthers() {
    assertThat(
            Stream.of(OrderedRouter.class.getMethods())
                .filter(method -> method.getDeclaringClass() == KvService.class)
                .map(Method::getName))
        .containsExactlyInAnyOrder("executeAll", "combinesWrites", "slots");
  }
}
