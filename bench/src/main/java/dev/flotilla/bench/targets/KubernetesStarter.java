package dev.flotilla.bench.targets;

import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Starts a kube-apiserver on the loopback address.
 *
 * @param store the host:port of the etcd-compatible store
 */
record KubernetesStarter(String program, String store, int portOffset) implements ServerStarter {
  private static final String TOKEN = UUID.randomUUID().toString();
  private static final String NAMESPACE = "/api/v1/namespaces/default";
  private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
  private static final long POLL_MILLIS = 300;

  @Override
  public String version(BenchEnvironment environment) throws IOException, InterruptedException {
    if (!Files.isExecutable(Path.of(program))) {
      throw new IOException("there is no kube-apiserver; name it in KUBE_APISERVER");
    }
    return Loopback.firstOutputLine("kube-apiserver", program, "--version")
        .replaceAll("^\\D*([0-9.]+).*", "$1");
  }

  @Override
  public Servers start(BenchEnvironment environment, Processes processes)
      throws IOException, InterruptedException {
    int port = environment.basePort() + portOffset;
    String address = Loopback.addresses(port, 1).getFirst();
    Path directory = processes.directory();
    Path key = Files.writeString(directory.resolve("accounts.key"), privateKey());
    Path tokens =
        Files.writeString(directory.resolve("tokens.csv"), TOKEN + ",admin,admin,system:masters\n");
    Process server =
        processes.start(
            "kube-apiserver",
            List.of(
                program,
                "--etcd-servers=http://" + store,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--secure-port=" + port,
                "--endpoint-reconciler-type=none",
                "--cert-dir=" + directory,
                "--token-auth-file=" + tokens,
                "--service-account-issuer=https://" + address,
                "--service-account-key-file=" + key,
                "--service-account-signing-key-file=" + key,
                "--service-cluster-ip-range=10.0.0.0/24"),
            Map.of());
    for (String path : List.of("/readyz", NAMESPACE)) {
      // Probe with the h2load tool, accepting any successful response of at least one byte.
      H2load probe =
          new H2load(processes, List.of(authorization(), "https://" + address + path), 1);
      Await.until(
          "kube-apiserver serves " + path,
          START_TIMEOUT,
          () -> {
            if (server.waitFor(Duration.ofMillis(POLL_MILLIS))) {
              throw new IOException("kube-apiserver has ended");
            }
            return probe.forRequests(1).perSecond() > 0;
          });
    }
    return new Servers("", List.of(address), List.of(server.pid()));
  }

  /** Returns a load that creates ConfigMaps, each with one value and a server-generated name. */
  static H2load configMapLoad(Deployment server) throws IOException {
    Path body =
        Files.writeString(
            server.processes.directory().resolve("map.json"),
            "{\"metadata\":{\"generateName\":\"bench-\"},\"data\":{\"value\":\"%s\"}}"
                .formatted("v".repeat(Scale.VALUE_BYTES)));
    return new H2load(
        server.processes,
        List.of(
            authorization(),
            "--header=content-type: application/json",
            "--data=" + body,
            "https://" + server.address() + NAMESPACE + "/configmaps"),
        Scale.VALUE_BYTES);
  }

  private static String authorization() {
    return "--header=authorization: Bearer " + TOKEN;
  }

  private static String privateKey() throws IOException {
    try {
      byte[] key = KeyPairGenerator.getInstance("RSA").generateKeyPair().getPrivate().getEncoded();
      return "-----BEGIN PRIVATE KEY-----\n"
          + Base64.getMimeEncoder().encodeToString(key)
          + "\n-----END PRIVATE KEY-----\n";
    } catch (NoSuchAlgorithmException e) {
      throw new IOException("this Java has no RSA", e);
    }
  }
}
