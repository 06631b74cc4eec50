package dev.flotilla.test;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/**
 * A server with one node in a container, for Testcontainers and Spring Boot's
 * {@code @ServiceConnection}. It admits anyone who can reach the published ports.
 *
 * {@snippet :
 * @Container @ServiceConnection
 * static FlotillaContainer flotilla = new FlotillaContainer("flotilla:0.8.0");
 * }
 */
public class FlotillaContainer extends GenericContainer<FlotillaContainer> {
  private static final int HTTP_PORT = 8080;
  private static final int REDIS_PORT = 6379;
  private static final int ETCD_PORT = 2379;

  public FlotillaContainer(String image) {
    this(DockerImageName.parse(image));
  }

  @SuppressWarnings("this-escape") // Testcontainers has no other way to configure a subclass.
  public FlotillaContainer(DockerImageName image) {
    super(image);
    // The option --expose opens only the ports for HTTP and Redis.
    setCommand(
        "up",
        "--single",
        "--expose",
        "--insecure",
        "--set=balancer.etcd.listen=0.0.0.0:" + ETCD_PORT,
        "--set=balancer.etcd.advertise=127.0.0.1:" + ETCD_PORT);
    addExposedPorts(HTTP_PORT, REDIS_PORT, ETCD_PORT);
    setWaitStrategy(Wait.forHttp("/readyz").forPort(HTTP_PORT));
  }

  /** Returns a new client, which the caller closes. */
  public FlotillaClient connect() {
    return clientBuilder().connect();
  }

  /** The client stays with the balancer, because the node's address is inside the container. */
  FlotillaClientBuilder clientBuilder() {
    return FlotillaClient.builder(httpUrl()).throughBalancers();
  }

  /** Returns the URL of the HTTP API and the dashboard. */
  public String httpUrl() {
    return "http://" + address(HTTP_PORT);
  }

  /** Returns the {@code redis://} URL for Redis clients. */
  public String redisUrl() {
    return "redis://" + address(REDIS_PORT);
  }

  /** Returns the URL for etcd clients. */
  public String etcdUrl() {
    return "http://" + address(ETCD_PORT);
  }

  private String address(int port) {
    return getHost() + ":" + getMappedPort(port);
  }
}
