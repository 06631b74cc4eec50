package dev.flotilla.test;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A server with one node and no data, as a child process on free ports of 127.0.0.1. The server
 * ends with this JVM, even if the JVM is killed.
 *
 * {@snippet :
 * try (FlotillaServer server = FlotillaServer.start();
 *     FlotillaClient client = server.connect()) {
 *   client.put("greeting", "hello");
 * }
 * }
 *
 * <p>The server needs Java 25, which the system property {@code flotilla.test.java} may name. Its
 * files go into {@code ~/.cache}, or into the folder that {@code flotilla.test.directory} names.
 */
public final class FlotillaServer implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  private static @Nullable FlotillaServer shared;

  private final ChildServer child;
  private final boolean isShared;

  private FlotillaServer(boolean isShared) {
    this.isShared = isShared;
    try {
      ServerJava java = ServerJava.find(System.getProperties(), System.getenv());
      CacheDirectory cache = CacheDirectory.find(System.getProperties(), System.getenv());
      Thread.ofPlatform().daemon().name("flotilla-preload").start(FlotillaServer::preloadClient);
      child = ChildServer.start(java, cache, ServerJars.ownJar(), START_TIMEOUT);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start Flotilla's test server: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while Flotilla's test server started", e);
    }
  }

  /** Loads the client's classes while the server starts, by connecting to a silent socket. */
  private static void preloadClient() {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      FlotillaClient.builder("127.0.0.1:" + silent.getLocalPort())
          .connectTimeout(Duration.ofMillis(200))
          .connect()
          .close();
    } catch (IOException | FlotillaException expected) {
      // The attempt has loaded the classes.
    }
  }

  /**
   * Starts a private server, and returns when it is ready.
   *
   * @throws IllegalStateException when there is no Java 25, or the server does not start; the
   *     message then has the end of its log
   * @throws UncheckedIOException when the server's files cannot be written
   */
  public static FlotillaServer start() {
    return new FlotillaServer(/* isShared= */ false);
  }

  /**
   * Returns the server that all tests of this JVM share, and starts it at the first call. It runs
   * until the JVM has ended, so that shutdown hooks such as Spring's can still use it.
   */
  public static synchronized FlotillaServer shared() {
    if (shared == null) {
      shared = new FlotillaServer(/* isShared= */ true);
    }
    return shared;
  }

  /** Returns a new client, which the caller closes. */
  public FlotillaClient connect() {
    requireRunning();
    return FlotillaClient.connect(address());
  }

  /** Returns the node's {@code host:port}, for the Java client and {@code flotilla.addresses}. */
  public String address() {
    return child.address(ChildServer.Port.NODE);
  }

  /** Returns the URL of the HTTP API and the dashboard. */
  public String httpUrl() {
    return "http://" + child.address(ChildServer.Port.HTTP);
  }

  /** Returns the {@code redis://} URL for Redis clients. */
  public String redisUrl() {
    return "redis://" + child.address(ChildServer.Port.REDIS);
  }

  /** Returns the URL for etcd clients. */
  public String etcdUrl() {
    return "http://" + child.address(ChildServer.Port.ETCD);
  }

  void requireRunning() {
    child.requireRunning();
  }

  /**
   * Stops a private server and deletes its data. The shared server ignores this call.
   *
   * @throws IllegalStateException with the end of the log, when the server had died
   */
  @Override
  public void close() {
    if (!isShared) {
      child.close();
    }
  }
}
