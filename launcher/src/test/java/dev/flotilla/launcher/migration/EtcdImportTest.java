package dev.flotilla.launcher.migration;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.client.Lease;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.system.cluster.SmallCluster;
import dev.flotilla.transfer.etcd.EtcdCopy;
import dev.flotilla.transfer.etcd.EtcdEndpoint;
import dev.flotilla.transfer.etcd.EtcdFollower;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Imports from a real etcd into a cluster in this JVM. Each test uses a separate key prefix. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
class EtcdImportTest {
  private static final Duration POLL = Duration.ofMillis(200);

  @TempDir private static Path temp;
  private static EtcdProcess etcd;
  private static SmallCluster cluster;
  private static FlotillaClient client;
  private static Keyspace to;

  private final CompletableFuture<String> note = new CompletableFuture<>();
  private final EtcdEndpoint source = new EtcdEndpoint(etcd.url, null, note::complete);
  private final EtcdEndpoint target = new EtcdEndpoint(URI.create(cluster.etcd), null, _ -> {});
  private CommandRun run = new CommandRun();

  @BeforeAll
  static void start() throws IOException {
    etcd = new EtcdProcess(temp, "http");
    cluster = new SmallCluster(temp.resolve("target"));
    client = FlotillaClient.builder(cluster.node).timeout(Duration.ofSeconds(60)).connect();
    to = client.keyspace();
  }

  @AfterEach
  void disconnect() {
    source.close();
    target.close();
  }

  @AfterAll
  static void stop() {
    if (etcd != null) {
      etcd.close();
      client.close();
      cluster.close();
    }
  }

  private long write(List<RequestOp> operations) throws Exception {
    TxnRequest txn = TxnRequest.newBuilder().addAllSuccess(operations).build();
    return source.call(at -> KVGrpc.newBlockingV2Stub(at).txn(txn)).getHeader().getRevision();
  }

  private long put(String key, String value) throws Exception {
    return write(List.of(LockKeys.put(copyFromUtf8(key), copyFromUtf8(value), 0)));
  }

  private void putHundred(String prefix) throws Exception {
    write(
        IntStream.range(0, 100)
            .mapToObj(i -> LockKeys.put(copyFromUtf8(prefix + i), copyFromUtf8("v" + i), 0))
            .toList());
  }

  private long deleteAll(String prefix) throws Exception {
    DeleteRangeRequest.Builder all =
        DeleteRangeRequest.newBuilder()
            .setKey(copyFromUtf8(prefix))
            .setRangeEnd(KeyInterval.afterPrefix(copyFromUtf8(prefix)));
    return write(List.of(RequestOp.newBuilder().setRequestDeleteRange(all).build()));
  }

  private long putLeased(String key) throws Exception {
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
    long lease = source.call(at -> LeaseGrpc.newBlockingV2Stub(at).leaseGrant(grant)).getID();
    write(List.of(LockKeys.put(copyFromUtf8(key), copyFromUtf8("leased"), lease)));
    return lease;
  }

  private void compact(long revision) throws Exception {
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    source.call(at -> KVGrpc.newBlockingV2Stub(at).compact(request));
  }

  private static List<String> copied(String prefix) {
    return to.list(prefix).stream().map(entry -> entry.key() + "=" + entry.text()).toList();
  }

  private int command(String from, String prefix, String... more) {
    run = new CommandRun();
    List<String> line =
        new ArrayList<>(
            List.of("import", "--etcd", from, "--to", cluster.etcd, "--prefix", prefix, "--once"));
    line.addAll(List.of(more));
    return run.run(line.toArray(String[]::new));
  }

  private String copyOnce(String prefix, String... more) {
    assertThat(command(etcd.url.toString(), prefix, more)).as(run::err).isZero();
    return run.out();
  }

  private EtcdFollower copyAndFollow(String prefix) throws Exception {
    EtcdCopy copy = new EtcdCopy(source, target, prefix, _ -> {});
    copy.begin(0, EtcdCopy.Existing.KEEP, /* willFollow= */ true);
    return new EtcdFollower(copy, copy.synchronise(0).revision);
  }

  @Test
  void theCopyHasAllKeysAndIsAboveTheSource() throws Exception {
    putHundred("once/");
    putLeased("once/alive");
    long revision = put("else/where", "x");

    assertThat(copyOnce("once/")).startsWith("101 keys copied, as of revision " + revision);

    assertThat(copied("once/")).hasSize(101).contains("once/7=v7", "once/alive=leased");
    assertThat(copied("else/")).isEmpty();
    assertThat(to.list("once/")).extracting(KeyspaceEntry::revision).allMatch(r -> r > revision);
    assertThatThrownBy(() -> to.watch("once/", revision + 1).next(POLL))
        .hasMessageContaining("is gone");
  }

  @Test
  void changesFollowAlsoWhenManyKeysGoAtOnce() throws Exception {
    putHundred("live/a");
    putHundred("live/b");
    EtcdFollower follower = copyAndFollow("live/");
    deleteAll("live/");
    put("live/c", "1");
    put("live/c", "2");

    assertThat(follower.finish(POLL).isEqual()).isTrue();
    assertThat(copied("live/")).containsExactly("live/c=2");
  }

  @Test
  void readersSeeTheSourcesTransactionsWhole() throws Exception {
    EtcdFollower follower = copyAndFollow("whole/");
    for (int i = 0; i < 20; i++) {
      putHundred("whole/" + i + "/");
    }
    AtomicBoolean isCopying = new AtomicBoolean(true);
    CompletableFuture<Set<Integer>> counts =
        CompletableFuture.supplyAsync(() -> {
          Set<Integer> seen = new HashSet<>();
          do {
            seen.add(to.list("whole/").size());
          } while (isCopying.get());
          return seen;
        });
    try {
      assertThat(follower.finish(POLL).isEqual()).isTrue();
    } finally {
      isCopying.set(false);
    }

    assertThat(counts.join()).allMatch(count -> count % 100 == 0);
  }

  @Test
  void aBacklogLargerThanAnyMessageIsCopied() throws Exception {
    long before = put("ahead/old", "x");
    copyOnce("ahead/");
    deleteAll("ahead/old");
    for (int i = 0; i < 20; i++) {
      put("ahead/" + i, "v".repeat(1 << 20));
    }
    assertThat(copyOnce("ahead/", "--after", "" + before)).startsWith("Equal as of revision");
    assertThat(to.list("ahead/")).hasSize(20);
    long revision = to.list("ahead/").getLast().revision();
    assertThat(copyOnce("ahead/")).startsWith("0 keys copied").contains("20 equal");
    assertThat(to.list("ahead/").getLast().revision()).isEqualTo(revision);
  }

  @Test
  void programsThatHaveMovedKeepTheirKeys() throws Exception {
    putLeased("moved/web");
    put("moved/setting", "old");
    EtcdFollower follower = copyAndFollow("moved/");
    try (Lease lease = to.lease(Duration.ofSeconds(60))) {
      to.put("moved/web", "new", lease);
      to.put("moved/setting", "new");
      deleteAll("moved/web");

      assertThat(follower.finish(POLL).examples)
          .containsExactlyInAnyOrder("moved/setting", "moved/web");
      assertThat(copied("moved/")).containsExactly("moved/setting=new", "moved/web=new");
    }
  }

  @Test
  void changesFollowInTheirOrderAndReplaceNoKeyThatTheTargetHad() throws Exception {
    to.put("order/own", "mine");
    EtcdFollower follower = copyAndFollow("order/");
    for (String name : List.of("zoe", "own", "max", "ann", "max")) {
      put("order/" + name, "theirs");
    }

    assertThat(follower.finish(POLL).examples).containsExactly("order/own");
    assertThat(
            to.list("order/").stream()
                .sorted(Comparator.comparingLong(KeyspaceEntry::revision))
                .map(KeyspaceEntry::key))
        .containsExactly("order/own", "order/zoe", "order/ann", "order/max");
    assertThat(copied("order/")).contains("order/own=mine");
  }

  @Test
  void aLeaseThatEndsInTheSourceTakesItsKeyUnlessItsClientHasMoved() throws Exception {
    long moved = putLeased("held/moved");
    long dead = putLeased("held/dead");
    EtcdFollower follower = copyAndFollow("held/");
    var renewals = LeaseGrpc.newBlockingV2Stub(target.channel()).leaseKeepAlive();
    renewals.write(LeaseKeepAliveRequest.newBuilder().setID(moved).build());
    assertThat(renewals.read().getTTL()).isEqualTo(600);
    for (long lease : List.of(moved, dead)) {
      LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
      source.call(at -> LeaseGrpc.newBlockingV2Stub(at).leaseRevoke(revoke));
    }

    follower.finish(POLL);

    assertThat(copied("held/")).containsExactly("held/moved=leased");
  }

  @Test
  void aSecondCopyDoesNotHideAKeyThatTheSourceHasDeleted() throws Exception {
    put("again/a", "1");
    put("again/b", "1");
    copyOnce("again/");
    long deleted = deleteAll("again/a");

    assertThat(command(etcd.url.toString(), "again/")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("1 keys are only in this cluster", "again/a", "--prune");
    assertThat(copyOnce("again/", "--after", "" + deleted)).startsWith("Equal");
    assertThat(copied("again/")).containsExactly("again/b=1");

    to.put("again/own", "1");
    assertThat(copyOnce("again/", "--prune", "-o", "json")).contains("\"equal\":true");
    assertThat(copied("again/")).containsExactly("again/b=1");
  }

  @Test
  void theCopyGoesOnAfterACompaction() throws Exception {
    put("compact/a", "1");
    put("compact/b", "1");
    EtcdFollower follower = copyAndFollow("compact/");
    to.put("compact/own", "1");
    deleteAll("compact/a");
    put("compact/c", "1");
    compact(put("compact/b", "2"));

    follower.follow(Duration.ofSeconds(1));

    assertThat(follower.finish(POLL).examples).containsExactly("compact/own");
    assertThat(copied("compact/")).containsExactly("compact/b=2", "compact/c=1", "compact/own=1");
  }

  @Test
  void theCopyGoesOnAfterARestartOfTheSource() throws Exception {
    put("restart/a", "1");
    EtcdFollower follower = copyAndFollow("restart/");
    follower.follow(POLL);
    etcd.close();
    CompletableFuture<?> back =
        note.thenRunAsync(() -> {
          try {
            etcd.start();
          } catch (IOException e) {
            throw new IllegalStateException(e);
          }
        });
    follower.follow(POLL);
    back.join();
    long last = put("restart/b", "1");
    while (follower.copiedRevision() < last) {
      follower.follow(POLL);
    }
    assertThat(copied("restart/")).containsExactly("restart/a=1", "restart/b=1");
  }

  @Test
  void aCopyThatCannotEndWellIsRefused() throws Exception {
    assertThat(command(cluster.etcd, "refused/")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("are the same store");
    assertThat(command(etcd.url.toString(), "refused/", "--after", "999999"))
        .isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("is beyond the source's revision");
    assertThat(command("http://127.0.0.1:1", "refused/")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("error: The copy failed: UNAVAILABLE", "127.0.0.1:1");
    assertThat(run.run("import", "--etcd", cluster.etcd, "--to", etcd.url.toString(), "--once"))
        .isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("is not a Flotilla balancer");
    put("refused/large", "v".repeat(3 << 20));
    assertThat(command(etcd.url.toString(), "refused/")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("the key refused/large has a value of");
  }

  private static void exec(Path folder, String line) throws Exception {
    Path output = folder.resolve("output");
    Process process =
        new ProcessBuilder(line.split(" ", -1))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    assertThat(process.waitFor()).as("%s: %s", line, Files.readString(output)).isZero();
  }

  @Test
  void aSourceWithTlsAndPasswordsIsCopied(@TempDir Path folder) throws Exception {
    exec(folder, "openssl genrsa -traditional -out own.key 2048");
    exec(
        folder,
        "openssl req -x509 -key own.key -out own.crt -subj /CN=nobody -addext subjectAltName=IP:127.0.0.1");
    Path crt = folder.resolve("own.crt");
    Path key = folder.resolve("own.key");
    try (EtcdProcess secure =
        new EtcdProcess(
            folder,
            "https",
            "--cert-file=" + crt,
            "--key-file=" + key,
            "--trusted-ca-file=" + crt,
            "--client-cert-auth",
            "--bcrypt-cost=4")) {
      String etcdctl =
          "etcdctl --command-timeout=60s --dial-timeout=60s --cacert=own.crt --cert=own.crt --key=own.key --endpoints="
              + secure.url;
      for (String step : List.of("put secure/a 1", "user add root:secret", "auth enable")) {
        exec(folder, etcdctl + " " + step);
      }
      String[] tls = {"--etcd-ca=" + crt, "--etcd-cert=" + crt, "--etcd-key=" + key};
      assertThat(command(secure.url.toString(), "secure/", tls)).isEqualTo(ExitCode.FAILED);
      assertThat(run.err()).contains("--etcd-user");

      Path password = Files.writeString(folder.resolve("password"), "secret\r\n");
      List<String> all = new ArrayList<>(List.of(tls));
      all.addAll(List.of("--etcd-user=root", "--etcd-password-file=" + password, "--after=1"));
      assertThat(command(secure.url.toString(), "secure/", all.toArray(String[]::new)))
          .as(run::err)
          .isZero();
      assertThat(run.out()).startsWith("Equal");
      assertThat(copied("secure/")).containsExactly("secure/a=1");
    }
  }
}
