package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.Main;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A cluster in this JVM, and real servers of Redis beside it. */
public final class CopyRig implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(1);

  final Path clusterFile;
  public final int port;
  final int httpPort;
  private final Path temp;
  private final InJvmCluster cluster;
  private final List<RedisProcess> servers = new ArrayList<>();
  private final List<RespSocket> sockets = new ArrayList<>();

  public CopyRig(Path temp) throws IOException, InterruptedException {
    this(temp, _ -> {});
  }

  CopyRig(Path temp, Consumer<ClusterBuilder> additions) throws IOException, InterruptedException {
    assumeTrue(StartScript.isOnPath("redis-server"), "redis-server is not installed");
    this.temp = temp;
    ClusterBuilder builder = ClusterBuilder.in(temp).nodes(1).group("g1", "n1").redisPort();
    additions.accept(builder);
    var config = builder.write();
    clusterFile = builder.file();
    port = config.balancer().redis().listen().port();
    httpPort = config.balancer().advertise().port();
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
  }

  /** Empties the cluster's databases, and connects to its port. */
  public RespSocket emptyCluster() throws IOException {
    RespSocket here = new RespSocket(new Socket(), port);
    sockets.add(here);
    await(here, "FLUSHALL", "+OK");
    return here;
  }

  public RedisProcess redis(String... settings) throws IOException {
    return redisAt(FreePorts.base(), List.of(settings));
  }

  RedisProcess redisAt(int at, List<String> settings) throws IOException {
    List<String> all = new ArrayList<>(List.of("--enable-debug-command", "yes"));
    all.addAll(settings);
    servers.add(new RedisProcess(temp, at, all.toArray(String[]::new)));
    return servers.getLast();
  }

  /** Starts a Redis that loads the RDB file with full validation of untrusted payloads. */
  RedisProcess redisOn(Path file) throws IOException {
    return redis(
        "--dir",
        "" + file.getParent(),
        "--dbfilename",
        "" + file.getFileName(),
        "--sanitize-dump-payload",
        "yes");
  }

  public RespSocket connect(RedisProcess server) throws IOException {
    sockets.add(server.connect());
    return sockets.getLast();
  }

  public CommandRun run(int exitCode, String... words) {
    CommandRun run = new CommandRun();
    assertThat(run.run(withCluster(words).toArray(String[]::new))).as(run::err).isEqualTo(exitCode);
    return run;
  }

  List<String> withCluster(String... words) {
    return Stream.concat(Stream.of(words), Stream.of("--cluster", "" + clusterFile)).toList();
  }

  /** Returns the command line that runs the CLI in a new JVM, with the start script's heap size. */
  static List<String> program() {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-Xmx256m",
        "-XX:+UseSerialGC",
        "-cp",
        System.getProperty("java.class.path"),
        Main.class.getName());
  }

  static void await(RespSocket server, String command, String reply) {
    Awaitility.await().atMost(PATIENCE).until(() -> server.call(command), reply::equals);
  }

  public static void write(RespSocket server, String... commands) throws IOException {
    for (String command : commands) {
      assertThat(server.call(command)).as(command).doesNotStartWith("-");
    }
  }

  public static void script(RespSocket server, String text) throws IOException {
    assertThat(server.write(RespSocket.command("EVAL", text, "0")).read()).doesNotStartWith("-");
  }

  public void stopServers() throws IOException {
    for (RespSocket socket : sockets) {
      socket.close();
    }
    servers.forEach(RedisProcess::close);
    sockets.clear();
    servers.clear();
  }

  @Override
  public void close() throws IOException {
    stopServers();
    cluster.close();
  }
}
