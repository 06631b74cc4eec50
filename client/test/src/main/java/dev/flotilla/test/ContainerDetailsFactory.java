package dev.flotilla.test;

import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.spring.FlotillaConnectionDetails;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/** Lets {@code @ServiceConnection} connect the starter to a {@link FlotillaContainer}. */
final class ContainerDetailsFactory
    extends ContainerConnectionDetailsFactory<FlotillaContainer, FlotillaConnectionDetails> {
  ContainerDetailsFactory() {
    super(ANY_CONNECTION_NAME, "dev.flotilla.spring.FlotillaConnectionDetails");
  }

  @Override
  protected FlotillaConnectionDetails getContainerConnectionDetails(
      ContainerConnectionSource<FlotillaContainer> source) {
    return new Details(source);
  }

  private static final class Details extends ContainerConnectionDetails<FlotillaContainer>
      implements FlotillaConnectionDetails {
    Details(ContainerConnectionSource<FlotillaContainer> source) {
      super(source);
    }

    @Override
    public FlotillaClientBuilder clientBuilder() {
      return getContainer().clientBuilder();
    }
  }
}
