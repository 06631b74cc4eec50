package dev.flotilla.system.faults;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Three node processes with a small WAL, where n1's clock is an hour behind and n3's an hour ahead.
 * A majority would mask the skew, so n1 alone hosts the keyspace etcd, and n3 alone hosts jobs.
 * Slots move only between groups whose clocks agree, so g1 and g2 are on all nodes.
 */
final class SkewedCluster extends ProcessCluster {
  static final long WAL_BYTES = 2 << 20;

  /** A {@code backup run} process that does not outlive the thread that starts it. */
  final ServerProcess agent;

  SkewedCluster(Path directory, Path target) throws IOException {
    super(
        ClusterBuilder.in(directory)
            .named("chain")
            .tls(SuiteSecurity.ON)
            .clock(1, Duration.ofHours(-1))
            .clock(3, Duration.ofHours(1))
            .group("g1", "n1, n2, n3")
            .group("g2", "n1, n2, n3")
            .keyspace("etcd", 1001, "n1")
            .keyspace("jobs", 1003, "n3")
            .with(
                "limits: {segment-bytes: 256KiB, compact-bytes: 256KiB, keep-bytes: 64KiB,"
                    + " wal-bytes: %sMiB}".formatted(WAL_BYTES >> 20)));
    agent = backupAgent(target, "--cut-every=1s", "--spool-limit=1MiB");
  }

  /** No balancer runs. */
  @Override
  public List<ServerProcess> processes() {
    return Stream.concat(nodes().stream(), Stream.of(agent)).toList();
  }

  /** Returns the value of a node's metric, or NaN if it is unavailable. */
  double metric(int id, String name) {
    String page = admin().page(httpAddress(id), "/metrics").orElse("");
    Matcher sample = Pattern.compile("(?m)^flotilla_" + name + "\\{.*} (\\S+)$").matcher(page);
    return sample.find()
        ? Double.parseDouble(sample.group(1).replace("Inf", "Infinity"))
        : Double.NaN;
  }
}
