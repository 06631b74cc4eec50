package dev.flotilla.simulation.determinism;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.write.Pruner;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.raft.core.RaftCore;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.redis.engine.RedisEngine;
import dev.flotilla.simulation.Simulation;
import java.io.IOException;
import java.lang.classfile.ClassModel;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that simulated code gets time, randomness, files and threads only from the simulator, and
 * never relies on an iteration order that differs between JVMs.
 */
final class DeterminismTest {
  /** The internal names of the packages whose classes run in the simulator. */
  private static final List<String> INSIDE =
      List.of(
          "dev/flotilla/raft/",
          "dev/flotilla/kv/",
          "dev/flotilla/mvcc/",
          "dev/flotilla/client/ring/",
          "dev/flotilla/client/routing/",
          "dev/flotilla/client/coordinator/",
          "dev/flotilla/client/meta/",
          "dev/flotilla/client/history/",
          "dev/flotilla/client/lock/",
          "dev/flotilla/client/queue/",
          "dev/flotilla/control/",
          "dev/flotilla/backup/",
          "dev/flotilla/redis/",
          "dev/flotilla/common/slot/",
          "dev/flotilla/common/expiry/",
          "dev/flotilla/common/operation/",
          "dev/flotilla/simulation/",
          "dev/flotilla/history/");

  /** A package that is exempt because the simulator replaces the network. */
  private static final String REAL_NETWORK = "dev/flotilla/raft/transport/";

  /** Classes of these packages that never run in the simulator, each with the reason. */
  private static final Map<String, String> OUTSIDE = new LinkedHashMap<>();

  static {
    OUTSIDE.put("dev/flotilla/raft/assembly/RaftNode", "gives the passes of a node threads");
    OUTSIDE.put("dev/flotilla/raft/node/PollingThread", "is a thread");
    OUTSIDE.put("dev/flotilla/raft/env/NioDisk", "is the real disk");
    OUTSIDE.put("dev/flotilla/raft/env/NioDiskFile", "is the real disk");
    OUTSIDE.put("dev/flotilla/raft/env/FileTree", "deletes real files");
    OUTSIDE.put("dev/flotilla/raft/env/AtomicFile", "replaces real files");
    OUTSIDE.put("dev/flotilla/raft/env/SystemClock", "is the real clock");
    OUTSIDE.put("dev/flotilla/raft/env/SystemStreams", "is real chance");
    OUTSIDE.put("dev/flotilla/raft/env/DirectoryLock", "locks a real folder");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbEngine", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDatabase", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbLog", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbLibrary", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/EngineDirectory", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbReclaimer", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbResources", "keeps real files");
    OUTSIDE.put("dev/flotilla/raft/env/TransientErrors", "waits for the real disk");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbSpaceProbe", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbIngestion", "keeps real files");
    OUTSIDE.put("dev/flotilla/kv/engine/RocksDbKeyFilter", "reads real files");
    OUTSIDE.put("dev/flotilla/control/secret/SecretServers", "waits for a real cluster");
    OUTSIDE.put("dev/flotilla/client/meta/MetaConnection", "opens real connections");
    for (String client :
        List.of(
            "SourceNodes",
            "ReadAheadStream",
            "SourceRetries",
            "Renewal",
            "GrpcWriterLease",
            "GrpcClusterSource")) {
      OUTSIDE.put("dev/flotilla/control/source/" + client, "waits for a real cluster");
    }
    OUTSIDE.put("dev/flotilla/backup/storage/DirectoryTarget", "keeps real files");
    OUTSIDE.put("dev/flotilla/backup/storage/PrivateFiles", "keeps real files");
    OUTSIDE.put("dev/flotilla/backup/restore/SnapshotSource", "reads a real file");
    OUTSIDE.put("dev/flotilla/backup/grpc/GrpcRecoveryPorts", "waits for a real cluster");
    OUTSIDE.put("dev/flotilla/control/cluster/Diagnosis", "explains a real cluster to people");
    OUTSIDE.put("dev/flotilla/control/cluster/Installation", "names a real cluster's files");
    OUTSIDE.put("dev/flotilla/simulation/SimulateCommand", "tells people how fast it goes");
  }

  /** Accepted findings (a class and its violation), each with the reason why it is harmless. */
  private static final Map<String, String> HARMLESS = new LinkedHashMap<>();

  static {
    String memo = "is a memo of states that is asked, never walked";
    HARMLESS.put(
        "dev/flotilla/history/LinearizationSearch may order a hash table by the hash of"
            + " Ldev/flotilla/history/LinearizationSearch$MemoKey<TS;",
        memo);
    HARMLESS.put(
        "dev/flotilla/redis/lua/vm/LiveMemory refers to java/util/IdentityHashMap",
        "is asked which objects are counted, and never walked");
    HARMLESS.put(
        "dev/flotilla/kv/state/WriteBatch may order a hash table by the hash of"
            + " Ldev/flotilla/kv/state/WriteBatch$Change;",
        "is asked for a change's earliest value, and never walked");
    HARMLESS.put(
        "dev/flotilla/kv/engine/LargeCommandTurns refers to java/util/concurrent/Semaphore",
        "never waits in the simulator, which applies on one thread");
    for (String key : List.of("pubsub/MessageBatch", "resp/Broadcast")) {
      HARMLESS.put(
          "dev/flotilla/redis/"
              + key
              + " uses java/lang/System.identityHashCode(Ljava/lang/Object;)I",
          "finds a shared message in a table that is never walked");
    }
    HARMLESS.put(
        "dev/flotilla/backup/format/ObjectStore refers to java/nio/file/AccessDeniedException",
        "only words an error");
    HARMLESS.put(
        "dev/flotilla/backup/archive/OrderedExecutor uses"
            + " java/util/concurrent/CompletableFuture.supplyAsync(Ljava/util/function/Supplier;"
            + "Ljava/util/concurrent/Executor;)Ljava/util/concurrent/CompletableFuture;",
        "is given an executor, and the simulator's runs each task at once");
    for (String stage :
        List.of(
            "thenAcceptAsync(Ljava/util/function/Consumer;",
            "thenComposeAsync(Ljava/util/function/Function;",
            "thenRunAsync(Ljava/lang/Runnable;")) {
      HARMLESS.put(
          "dev/flotilla/control/balancers/BalancerMembership uses java/util/concurrent/CompletableFuture."
              + stage
              + "Ljava/util/concurrent/Executor;)Ljava/util/concurrent/CompletableFuture;",
          "runs on the timer that it is given");
    }
    for (String use :
        List.of(
            " uses java/util/concurrent/CompletableFuture.thenAcceptAsync(Ljava/util/function/Consumer;",
            " uses java/util/concurrent/CompletableFuture.handleAsync(Ljava/util/function/BiFunction;",
            " uses java/util/concurrent/CompletableFuture.thenComposeAsync(Ljava/util/function/Function;",
            " uses java/util/concurrent/CompletableFuture.whenCompleteAsync(Ljava/util/function/BiConsumer;")) {
      HARMLESS.put(
          "dev/flotilla/control/balancers/BalancerCalls"
              + use
              + "Ljava/util/concurrent/Executor;)Ljava/util/concurrent/CompletableFuture;",
          "runs on the timer that it is given");
    }
  }

  private final SortedMap<String, ClassModel> ours = ours();

  @Test
  void simulatedCodeUsesNoSourceOfNondeterminism() {
    Chance chance = new Chance(ours);
    List<String> found = new ArrayList<>();
    Set<String> unneeded = new TreeSet<>(OUTSIDE.keySet());
    Set<String> unusedExcuses = new TreeSet<>(HARMLESS.keySet());
    ours.forEach((name, model) -> {
      if (INSIDE.stream().noneMatch(name::startsWith) || name.startsWith(REAL_NETWORK)) {
        return;
      }
      String top = name.contains("$") ? name.substring(0, name.indexOf('$')) : name;
      for (String finding : chance.in(model)) {
        if (OUTSIDE.containsKey(top)) {
          unneeded.remove(top);
        } else if (HARMLESS.containsKey(top + " " + finding)) {
          unusedExcuses.remove(top + " " + finding);
        } else {
          found.add(name + " " + finding);
        }
      }
    });
    assertThat(found).isEmpty();
    assertThat(unneeded).as("exceptions for classes that do nothing forbidden").isEmpty();
    assertThat(unusedExcuses).as("excuses for what nobody does").isEmpty();
  }

  @Test
  void everySimulatedPackageIsScanned() {
    for (String prefix : INSIDE) {
      assertThat(ours.keySet()).as(prefix).anyMatch(name -> name.startsWith(prefix));
    }
  }

  @Test
  void everyKindOfNondeterminismIsDetected() throws IOException {
    Chance chance = new Chance(ClassFiles.of(DeterminismTest.class));
    Map<String, Set<String>> seen = new TreeMap<>();
    for (ClassModel model : ClassFiles.of(DeterminismTest.class).values()) {
      seen.put(model.thisClass().asInternalName().replaceFirst(".*\\$", ""), chance.in(model));
    }
    Map<String, String> expected =
        Map.of(
            "ReadsAClock", "uses java/lang/System.nanoTime.*",
            "StartsAThread", "refers to java/lang/Thread",
            "WaitsOnTheSide", "uses java/util/concurrent/CompletableFuture.thenRunAsync.*",
            "DrawsWithoutASeed", "uses java/util/Random.<init>.*",
            "DrawsAnIdentity", "uses java/util/UUID.randomUUID.*",
            "TakesAnAddress", "uses java/lang/System.identityHashCode.*",
            "WalksASaltedSet", "uses java/util/Set.of.*",
            "CopiesASaltedMap", "uses java/util/Map.copyOf.*",
            "HashesAnEnum", "may order a hash table by the hash of Ljava/util/concurrent/TimeUnit;",
            "HashesARecordOfArrays", "may order a hash table by the hash of .*WithArray;");
    expected.forEach((name, finding) ->
        assertThat(seen.get(name)).as(name).anyMatch(words -> Pattern.matches(finding, words)));
    assertThat(seen.get("IsHarmless")).isEmpty();
    assertThat(seen.get("HashesWhatIsStable")).isEmpty();
  }

  private static SortedMap<String, ClassModel> ours() {
    SortedMap<String, ClassModel> all = new TreeMap<>();
    try {
      for (Class<?> anchor :
          List.of(
              RaftCore.class,
              SimulatedDisk.class,
              KvStateMachine.class,
              Router.class,
              ClusterDriver.class,
              Pruner.class,
              RedisEngine.class,
              Slots.class,
              Command.class,
              ClusterLayout.class,
              Simulation.class)) {
        all.putAll(ClassFiles.besides(anchor));
      }
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return all;
  }

  record WithArray(byte[] bytes) {}

  record WithText(String text, int number) {}

  static final class ReadsAClock {
    long now() {
      return System.nanoTime();
    }
  }

  static final class StartsAThread {
    Thread thread(Runnable work) {
      return Thread.ofPlatform().start(work);
    }
  }

  static final class WaitsOnTheSide {
    CompletableFuture<Void> later(CompletableFuture<Void> first, Runnable work) {
      return first.thenRunAsync(work);
    }
  }

  static final class DrawsWithoutASeed {
    List<Random> all() {
      return List.of(new Random(), new SecureRandom());
    }
  }

  static final class DrawsAnIdentity {
    String name() {
      return UUID.randomUUID().toString();
    }
  }

  static final class TakesAnAddress {
    int address(Object of) {
      return System.identityHashCode(of);
    }
  }

  static final class WalksASaltedSet {
    Set<String> names() {
      return Set.of("a", "b");
    }
  }

  static final class CopiesASaltedMap {
    Map<String, String> copy(Map<String, String> of) {
      return Map.copyOf(of);
    }
  }

  static final class HashesAnEnum {
    final Map<TimeUnit, Integer> counts = new HashMap<>();
  }

  static final class HashesARecordOfArrays {
    int count(List<WithArray> all) {
      Set<WithArray> distinct = new HashSet<>(all);
      return distinct.size();
    }
  }

  static final class IsHarmless {
    final Map<TimeUnit, Integer> counts = new EnumMap<>(TimeUnit.class);
    final Set<String> none = Set.of();
    final Set<String> one = Set.of("a");

    int draw(long seed) {
      return new TreeSet<>(List.of(new Random(seed).nextInt())).size();
    }
  }

  static final class HashesWhatIsStable {
    final Map<WithText, Integer> counts = new HashMap<>();
    final Set<Long> seen = new HashSet<>();
  }
}
