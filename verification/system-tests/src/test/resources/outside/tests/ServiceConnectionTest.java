package tests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.spring.FlotillaAutoConfiguration;
import dev.flotilla.test.FlotillaContainer;
import dev.flotilla.test.FlotillaServer;
import java.net.URI;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Configuration;

/** Needs no engine, because the shared server stands in for the running container. */
@SpringBootTest(properties = "flotilla.addresses=not an address")
class ServiceConnectionTest {
  @ServiceConnection static FlotillaContainer flotilla = new StandIn();

  static class StandIn extends FlotillaContainer {
    StandIn() {
      super("flotilla:none");
    }

    @Override
    public void start() {}

    @Override
    public String getDockerImageName() {
      return "flotilla:none";
    }

    @Override
    public String getHost() {
      return "127.0.0.1";
    }

    @Override
    public Integer getMappedPort(int port) {
      assertEquals(8080, port);
      return URI.create(FlotillaServer.shared().httpUrl()).getPort();
    }
  }

  @Configuration
  @ImportAutoConfiguration(FlotillaAutoConfiguration.class)
  static class Application {}

  @Test
  void theApplicationConnectsToTheMappedPort(@Autowired FlotillaClient bean) {
    bean.add("container/shared", 1);
    try (FlotillaClient direct = FlotillaServer.shared().connect()) {
      assertEquals(2, direct.add("container/shared", 1));
    }
  }
}
