package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.Supervisor;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** The processes of the cluster, which must stay alive, and what they use. */
final class SoakProcesses {
  private static final String SUPERVISOR = "supervisor";
  private static final double MEBIBYTE = 1 << 20;
  private static final Pattern RESIDENT_KIBIBYTES = Pattern.compile("VmRSS:\\s+(\\d+)");
  private static final Pattern HISTOGRAM_BYTES = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)");

  private final TestCluster cluster;
  private final Map<String, ProcessHandle> processes = new LinkedHashMap<>();
  private final Map<Long, Duration> reportedCpu = new HashMap<>();
  private long reportedNanos;

  SoakProcesses(TestCluster cluster) {
    this.cluster = cluster;
    listedPids().forEach((name, pid) -> processes.put(name, ProcessHandle.of(pid).orElseThrow()));
    coresSinceLastCall();
  }

  private Map<String, Long> listedPids() {
    ProcessFile file = cluster.file();
    Map<String, Long> pids = new LinkedHashMap<>();
    file.nodes().forEach(node -> pids.put(node.name(), node.pid()));
    pids.put(Supervisor.BALANCER, file.balancer().pid());
    pids.put(SUPERVISOR, file.launcherPid());
    return pids;
  }

  /** Waits for the process that replaces a killed one, which must stay alive from then on. */
  void awaitSuccessor(String name) {
    long killed = processes.get(name).pid();
    long pid =
        Awaitility.await("a new " + name + " in cluster.json")
            .atMost(Duration.ofMinutes(2))
            .until(() -> listedPids().get(name), listed -> listed != 0 && listed != killed);
    processes.put(name, ProcessHandle.of(pid).orElseThrow());
  }

  void assertAllAlive() {
    assertThat(processes.keySet())
        .filteredOn(name -> !processes.get(name).isAlive())
        .as("processes that have ended; their logs are in %s", cluster.directory())
        .isEmpty();
  }

  /** Measures every process. Measuring the live heap forces a full garbage collection. */
  Map<String, Map<Resource, Double>> usage(boolean withLiveHeap) {
    Map<String, Map<Resource, Double>> all = new LinkedHashMap<>();
    processes.forEach((name, process) -> {
      String pid = Long.toString(process.pid());
      Path proc = Path.of("/proc", pid);
      Map<Resource, Double> usage = new EnumMap<>(Resource.class);
      String status = HostTools.read(proc.resolve("status"));
      usage.put(Resource.RESIDENT_MEMORY, number(RESIDENT_KIBIBYTES, status) * 1_024 / MEBIBYTE);
      usage.put(Resource.DESCRIPTORS, (double) proc.resolve("fd").toFile().list().length);
      usage.put(Resource.DISK, diskBytes(name) / MEBIBYTE);
      if (withLiveHeap) {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        String histogram = HostTools.run(jcmd, pid, "GC.class_histogram");
        usage.put(Resource.LIVE_HEAP, number(HISTOGRAM_BYTES, histogram) / MEBIBYTE);
      }
      all.put(name, usage);
    });
    return all;
  }

  private static double number(Pattern pattern, String text) {
    Matcher matcher = pattern.matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return Double.parseDouble(matcher.group(1));
  }

  /** Returns the size of a process's data and logs. The supervisor has all that remains. */
  private long diskBytes(String name) {
    return size(cluster.directory(), file -> owner(file).equals(name));
  }

  private String owner(Path file) {
    String path = cluster.directory().relativize(file).toString().replaceFirst("^logs/", "");
    String name = path.replaceFirst("[/.].*", "");
    return processes.containsKey(name) ? name : SUPERVISOR;
  }

  /** Adds up the sizes of files, and starts again if one of them is deleted meanwhile. */
  static long size(Path folder, Predicate<Path> counted) {
    return Awaitility.await("the size of " + folder)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsInstanceOf(UncheckedIOException.class)
        .until(() -> sizeOnce(folder, counted), _ -> true);
  }

  private static long sizeOnce(Path folder, Predicate<Path> counted) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files
          .filter(counted)
          .filter(Files::isRegularFile)
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }

  /** Returns the mean number of cores that the cluster and this JVM have used. */
  double coresSinceLastCall() {
    List<ProcessHandle> all = new ArrayList<>(processes.values());
    all.add(ProcessHandle.current());
    long cpuNanos = 0;
    for (ProcessHandle process : all) {
      Duration total = process.info().totalCpuDuration().orElse(Duration.ZERO);
      cpuNanos += total.minus(reportedCpu.getOrDefault(process.pid(), Duration.ZERO)).toNanos();
      reportedCpu.put(process.pid(), total);
    }
    long elapsedNanos = System.nanoTime() - reportedNanos;
    reportedNanos += elapsedNanos;
    return (double) cpuNanos / elapsedNanos;
  }
}
