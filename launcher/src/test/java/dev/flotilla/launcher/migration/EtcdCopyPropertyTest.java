package dev.flotilla.launcher.migration;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveResponse;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.system.cluster.SmallCluster;
import dev.flotilla.transfer.etcd.EtcdEndpoint;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Copies random keys from a real etcd or from Flotilla into empty and occupied targets, and
 * interrupts the copy at a random byte. {@code -Dflotilla.copy.seeds=N} sets the number of seeds.
 */
@Tag("slow")
@Timeout(120)
final class EtcdCopyPropertyTest {
  @TempDir private static Path temp;
  private static EtcdProcess etcd;
  private static SmallCluster other;
  private static SmallCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    etcd = new EtcdProcess(temp, "http");
    other = new SmallCluster(temp.resolve("other"));
    cluster = new SmallCluster(temp.resolve("target"));
  }

  @AfterAll
  static void stop() {
    if (etcd != null) {
      etcd.close();
      other.close();
      cluster.close();
    }
  }

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("flotilla.copy.seeds", 8));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyKeyArrivesWholeOrStaysAsItWas(long seed) throws Exception {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    String prefix = "seed" + seed + "/";
    URI from = seed % 4 == 3 ? URI.create(other.etcd) : etcd.url;
    try (EtcdEndpoint source = new EtcdEndpoint(from, null, _ -> {});
        EtcdEndpoint target = new EtcdEndpoint(URI.create(cluster.etcd), null, _ -> {})) {
      fill(source, prefix, random, 60);
      fill(target, prefix, random, seed % 2 == 0 ? 0 : 8);
      Map<ByteString, KeyValue> wanted = read(source, prefix);
      Map<ByteString, KeyValue> old = read(target, prefix);
      List<String> copy = List.of("import", "--etcd", "" + from, "--prefix", prefix, "--once");

      for (int interruptAt : new int[] {random.nextInt(30_000), Integer.MAX_VALUE}) {
        int exitCode = run(copy, interruptAt);
        Map<ByteString, KeyValue> found = read(target, prefix);
        assertThat(found).containsAllEntriesOf(old);
        found.forEach((key, kv) -> assertThat(kv).isIn(old.get(key), wanted.get(key)));
        assertThat(exitCode == ExitCode.DONE)
            .isEqualTo(found.equals(wanted) && exitCode != ExitCode.INTERRUPTED);
      }

      List<String> overwrite = new ArrayList<>(copy);
      overwrite.add(random.nextBoolean() ? "--overwrite" : "--prune");
      int _ = run(overwrite, random.nextInt(30_000));
      read(target, prefix).forEach((key, kv) -> assertThat(kv).isIn(old.get(key), wanted.get(key)));
      assertThat(run(overwrite, Integer.MAX_VALUE)).isZero();

      Map<ByteString, KeyValue> found = read(target, prefix);
      if (overwrite.contains("--overwrite")) {
        assertThat(found.keySet()).containsAll(old.keySet());
        found.keySet().retainAll(wanted.keySet());
      }
      assertThat(found).as("in the order of their last writes").containsExactlyEntriesOf(wanted);
      for (long lease : wanted.values().stream().map(KeyValue::getLease).distinct().toList()) {
        LeaseTimeToLiveResponse original = timeToLive(source, lease);
        LeaseTimeToLiveResponse copied = timeToLive(target, lease);
        assertThat(copied.getGrantedTTL()).isEqualTo(original.getGrantedTTL());
        assertThat(copied.getTTL()).isBetween(original.getTTL() - 60, original.getTTL() + 60);
      }
    }
  }

  /** Runs transactions that put or delete a few of 300 keys, some of them with a lease. */
  private static void fill(EtcdEndpoint store, String prefix, Random random, int transactions)
      throws Exception {
    List<Long> leases = new ArrayList<>(List.of(0L, 0L));
    for (int i = 0; i < 2; i++) {
      LeaseGrantRequest grant =
          LeaseGrantRequest.newBuilder().setTTL(random.nextInt(600, 90_000)).build();
      leases.add(store.call(at -> LeaseGrpc.newBlockingV2Stub(at).leaseGrant(grant)).getID());
    }
    for (int i = 0; i < transactions; i++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int number : random.ints(random.nextInt(1, 12), 0, 300).distinct().toArray()) {
        ByteString key =
            copyFromUtf8(prefix)
                .concat(ByteString.copyFrom(new byte[] {(byte) number, (byte) (number >> 8)}));
        byte[] value = new byte[random.nextInt(200)];
        random.nextBytes(value);
        txn.addSuccess(
            random.nextInt(8) == 0
                ? RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
                    .build()
                : LockKeys.put(key, ByteString.copyFrom(value), leases.get(random.nextInt(4))));
      }
      var _ = store.call(at -> KVGrpc.newBlockingV2Stub(at).txn(txn.build()));
    }
  }

  /** Returns the keys in the order of their last writes, but without those revisions. */
  private static Map<ByteString, KeyValue> read(EtcdEndpoint store, String prefix)
      throws Exception {
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setKey(copyFromUtf8(prefix))
            .setRangeEnd(KeyInterval.afterPrefix(copyFromUtf8(prefix)));
    Map<ByteString, KeyValue> keys = new LinkedHashMap<>();
    store.range(range).getKvsList().stream()
        .sorted(java.util.Comparator.comparingLong(KeyValue::getModRevision))
        .forEach(kv -> keys.put(kv.getKey(), kv.toBuilder().clearModRevision().build()));
    return keys;
  }

  private static LeaseTimeToLiveResponse timeToLive(EtcdEndpoint store, long lease)
      throws Exception {
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
    return store.call(at -> LeaseGrpc.newBlockingV2Stub(at).leaseTimeToLive(request));
  }

  /** Runs a command through a relay, which ends it after so many bytes for the target. */
  private static int run(List<String> command, int interruptAt) throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket relay = new ServerSocket(0, 1, loopback);
        Socket far = new Socket(loopback, URI.create(cluster.etcd).getPort())) {
      List<String> words = new ArrayList<>(command);
      words.add("--to=http://127.0.0.1:" + relay.getLocalPort());
      FutureTask<Integer> copy =
          new FutureTask<>(() -> new CommandRun().run(words.toArray(String[]::new)));
      Thread copier = Thread.ofPlatform().start(copy);
      try (Socket near = relay.accept()) {
        near.setTcpNoDelay(true);
        far.setTcpNoDelay(true);
        Thread.startVirtualThread(
            new FutureTask<>(() -> far.getInputStream().transferTo(near.getOutputStream())));
        InputStream in = near.getInputStream();
        byte[] buffer = new byte[4_096];
        int left = interruptAt;
        for (int count = in.read(buffer);
            count > 0 && (left -= count) > 0;
            count = in.read(buffer)) {
          far.getOutputStream().write(buffer, 0, count);
        }
        if (left <= 0) {
          copier.interrupt();
        }
        int exitCode = copy.get();
        return left <= 0 && exitCode != ExitCode.DONE ? ExitCode.INTERRUPTED : exitCode;
      }
    }
  }
}
