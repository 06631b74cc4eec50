package tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.spring.FlotillaAutoConfiguration;
import dev.flotilla.test.FlotillaServer;
import dev.flotilla.test.FlotillaTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;

/** The properties are those of a production cluster, which the test must not use. */
@SpringBootTest(
    classes = SpringContextTest.Application.class,
    properties = {
      "flotilla.addresses=not an address",
      "flotilla.cluster-id=production",
      "flotilla.token-file=missing.token",
      "flotilla.tls.ca=missing.crt"
    })
@FlotillaTest
class SpringContextTest {
  @Configuration
  @ImportAutoConfiguration(FlotillaAutoConfiguration.class)
  static class Application {}

  @Autowired private FlotillaClient bean;

  @Test
  void theApplicationUsesTheTestsServer(
      @Value("${flotilla.addresses}") String addresses, FlotillaServer server) {
    assertEquals(server.address(), addresses);
  }

  @Nested
  class Inner {
    @Test
    void theContextIsReused(@Autowired FlotillaClient autowired, FlotillaClient own) {
      assertSame(bean, autowired);
      assertNotSame(bean, own);
      bean.add("spring/shared", 1);
      assertEquals(2, own.add("spring/shared", 1));
    }
  }
}
