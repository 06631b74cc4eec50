package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClientBuilder;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/**
 * Says how to reach the cluster. A bean of this type replaces the properties for addresses, the
 * cluster's id, TLS and logins, so a test never sends production's credentials to its server. Both
 * {@code @FlotillaTest} and {@code @ServiceConnection} define one.
 */
@FunctionalInterface
public interface FlotillaConnectionDetails extends ConnectionDetails {
  /** Returns a new builder, to which the starter adds the timeouts and the tracer. */
  FlotillaClientBuilder clientBuilder();
}
