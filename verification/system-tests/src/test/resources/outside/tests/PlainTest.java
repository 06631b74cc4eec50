package tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.test.FlotillaServer;
import dev.flotilla.test.FlotillaTest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Uses the annotation without a Spring context. */
@FlotillaTest
class PlainTest {
  private static final List<FlotillaClient> INJECTED = new ArrayList<>();

  private final FlotillaClient client;

  PlainTest(FlotillaClient client) {
    this.client = client;
    INJECTED.add(client);
  }

  @Test
  void closingTheSharedServerDoesNotStopIt(FlotillaServer server) {
    server.close();
    assertEquals(1, client.add("plain/closed", 1));
  }

  @Nested
  class Inner {
    @Test
    void allClientsReachOneServer(FlotillaClient other) {
      INJECTED.add(other);
      client.add("plain/shared", 1);
      assertEquals(2, other.add("plain/shared", 1));
    }
  }

  @AfterAll
  static void eachClientWasClosedWithItsTest() {
    assertEquals(3, INJECTED.size());
    INJECTED.forEach(closed -> assertThrows(RuntimeException.class, () -> closed.get("k")));
  }
}
