package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.proto.access.v1.AccessTable;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch.Watcher;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the etcd port with unmodified etcd clients. Clients that are not installed are skipped. */
@Timeout(60)
@Tag("slow")
final class EtcdClientsTest {
  private final EtcdPort etcd = new EtcdPort();

  @TempDir Path temp;

  private record Ended(int code, String output) {}

  @AfterEach
  void stop() {
    etcd.close();
  }

  @Test
  void jetcdWorks() throws Exception {
    try (Client client = Client.builder().endpoints("http://127.0.0.1:" + etcd.port()).build()) {
      long revision =
          client.getKVClient().put(text("a"), text("1")).get().getHeader().getRevision();
      BlockingQueue<String> events = new LinkedBlockingQueue<>();
      WatchOption next = WatchOption.builder().withRevision(revision + 1).build();
      try (Watcher _ =
          client
              .getWatchClient()
              .watch(
                  text("a"),
                  next,
                  news -> news.getEvents().forEach(each -> events.add(each.toString())))) {
        TxnResponse txn =
            client
                .getKVClient()
                .txn()
                .If(new Cmp(text("a"), Cmp.Op.EQUAL, CmpTarget.value(text("1"))))
                .Then(Op.put(text("a"), text("2"), PutOption.DEFAULT))
                .commit()
                .get();
        assertThat(txn.isSucceeded()).isTrue();
        assertThat(events.take()).isNotNull();
      }
      assertThat(client.getKVClient().get(text("a")).get().getKvs().getFirst().getValue())
          .isEqualTo(text("2"));

      long first = client.getLeaseClient().grant(30).get().getID();
      long second = client.getLeaseClient().grant(30).get().getID();
      assertThat(client.getLeaseClient().keepAliveOnce(first).get().getTTL()).isEqualTo(30);

      LockResponse held = client.getLockClient().lock(text("lock"), first).get();
      CompletableFuture<LockResponse> waiting = client.getLockClient().lock(text("lock"), second);
      client.getLockClient().unlock(held.getKey()).get();
      assertThat(waiting.get().getKey()).isNotEqualTo(held.getKey());

      CampaignResponse won =
          client.getElectionClient().campaign(text("e"), first, text("me")).get();
      assertThat(client.getElectionClient().leader(text("e")).get().getKv().getValue())
          .isEqualTo(text("me"));
      client.getElectionClient().resign(won.getLeader()).get();
    }
  }

  private static ByteSequence text(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  @Test
  void etcdctlWorks() throws Exception {
    assumeTrue(isThere("etcdctl", "version"), "etcdctl is missing: package etcd-client");
    assertThat(etcdctl("put", "a", "1")).isEqualTo("OK\n");
    assertThat(etcdctl("get", "a")).isEqualTo("a\n1\n");
    assertThat(etcdctl("get", "", "--prefix", "--keys-only")).isEqualTo("a\n\n");
    assertThat(etcdctl("endpoint", "health")).contains("is healthy");
    assertThat(etcdctl("endpoint", "status")).contains(", true, false, ");
    assertThat(etcdctl("member", "list")).contains("started");
    assertThat(etcdctl("lease", "grant", "30")).contains("granted with TTL(30s)");
    assertThat(etcdctl("lock", "name", "echo", "mine")).isEqualTo("mine\n");
    assertThat(etcdctl("get", "a", "--user", "root:password")).endsWith("a\n1\n");
    assertThat(etcdctl("del", "a")).isEqualTo("1\n");
    assertThat(etcdctl("watch", "a", "--rev", "2", "--", "sh", "-c", "kill $PPID"))
        .startsWith("PUT\na\n1\n");
  }

  @Test
  void etcdctlManagesUsersAndRoles() throws Exception {
    assumeTrue(isThere("etcdctl", "version"), "etcdctl is missing: package etcd-client");
    try (EtcdPort guarded = new EtcdPort(new TestAccess(AccessTable.getDefaultInstance()))) {
      int port = guarded.port();
      assertThat(etcdctl(port, "user", "add", "root:first")).isEqualTo("User root created\n");
      assertThat(etcdctl(port, "user", "add", "ann:second")).isEqualTo("User ann created\n");
      assertThat(etcdctl(port, "role", "add", "shop")).isEqualTo("Role shop created\n");
      assertThat(etcdctl(port, "role", "grant-permission", "shop", "read", "app/", "--prefix"))
          .isEqualTo("Role shop updated\n");
      assertThat(etcdctl(port, "user", "grant-role", "ann", "shop"))
          .isEqualTo("Role shop is granted to user ann\n");
      // etcdctl first tries while root has no role, logs the failure, and then grants the role.
      assertThat(etcdctl(port, "auth", "enable")).endsWith("Authentication Enabled\n");

      assertThat(etcdctl(port, "put", "app/a", "1", "--user", "root:first")).isEqualTo("OK\n");
      assertThat(etcdctl(port, "get", "app/a", "--user", "ann:second")).isEqualTo("app/a\n1\n");
      assertThat(etcdctl(port, "put", "app/a", "2", "--user", "ann:second"))
          .contains("etcdserver: permission denied");
      assertThat(etcdctl(port, "get", "app/a", "--user", "ann:wrong"))
          .contains("authentication failed, invalid user ID or password");
      assertThat(etcdctl(port, "get", "app/a")).contains("etcdserver: user name is empty");
      assertThat(etcdctl(port, "auth", "disable", "--user", "root:first"))
          .isEqualTo("Authentication Disabled\n");
    }
  }

  private String etcdctl(String... arguments) throws IOException, InterruptedException {
    return etcdctl(etcd.port(), arguments);
  }

  private String etcdctl(int port, String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("etcdctl", "--endpoints", "127.0.0.1:" + port));
    command.addAll(List.of(arguments));
    return run(command).output;
  }

  @Test
  void pythonEtcd3Works() throws Exception {
    // Use the system Python, which has Debian's packages, regardless of the PATH.
    String python = "/usr/bin/python3";
    assumeTrue(isThere(python, "-c", "import etcd3"), "package python3-etcd3 is missing");
    Path script = temp.resolve("client.py");
    Files.write(script, getClass().getResourceAsStream("/etcd/client.py").readAllBytes());
    assertThat(run(List.of(python, script.toString(), Integer.toString(etcd.port()))))
        .isEqualTo(new Ended(0, ""));
  }

  private boolean isThere(String... command) throws InterruptedException {
    try {
      return run(List.of(command)).code == 0;
    } catch (IOException e) {
      return false;
    }
  }

  private Ended run(List<String> command) throws IOException, InterruptedException {
    Path output = temp.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
    builder.environment().put("ETCDCTL_API", "3");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(30, TimeUnit.SECONDS)).as("%s ended", command).isTrue();
      return new Ended(process.exitValue(), Files.readString(output));
    } finally {
      process.destroyForcibly();
    }
  }
}
