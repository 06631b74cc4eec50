package dev.flotilla.balancer.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The dashboard's pages of an etcd keyspace, over a real state machine. */
final class KeyspaceApiTest {
  private static final TestApi API = TestApi.guarded(new FakeKv(1).withEtcd(), new TestAccess());
  private static final LocalKeyspace KEYSPACE = API.operator.keyspace;

  @BeforeAll
  static void fill() {
    grant(0xa, "editor");
    grant(0xb, "admin");
    grant(0xc, "editor");
    grant(0xd, "");
    put("app/job/c", "", 0xc);
    put("app/job/a", "", 0xa);
    put("app/job/b", "a plain key, and no contender", 0);
    put("app/job/part/b", "", 0xb);
    put("other/13", "a contender whose lease is in decimal", 0xd);
    put("other/secret", "", 0xa);
    for (int i = 1; i <= 3; i++) {
      put("large/" + i, "x".repeat(700_000), 0);
    }
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private static void grant(long id, String owner) {
    GrantLease.Builder grant = GrantLease.newBuilder().setId(id).setTtlSeconds(60).setOwner(owner);
    execute(Command.newBuilder().setGrantLease(grant));
  }

  private static void put(String key, String value, long lease) {
    execute(
        Command.newBuilder()
            .setTxn(
                TxnRequest.newBuilder()
                    .addSuccess(
                        LockKeys.put(
                            ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value), lease))));
  }

  private static void execute(Command.Builder command) {
    KEYSPACE
        .execute(new MvccRequest.Execute(LocalKeyspace.GROUP, command.build()), CallOptions.DEFAULT)
        .join();
  }

  private static HttpResponse<String> get(String user, String path) {
    return API.call("GET", "/api/keyspace/" + path, "", "Authorization", "Bearer " + user);
  }

  /** The entries of all pages. */
  private static List<JsonNode> all(String user, String kind, String query) {
    List<JsonNode> entries = new ArrayList<>();
    for (String cursor = ""; ; ) {
      HttpResponse<String> answer = get(user, kind + "?" + query + cursor);
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
      JsonNode page = JsonMapper.shared().readTree(answer.body());
      page.path(kind).forEach(entries::add);
      if (page.path("cursor").isNull()) {
        return entries;
      }
      cursor = "&cursor=" + page.path("cursor").asString();
    }
  }

  private static String text(JsonNode base64) {
    return new String(Base64.getDecoder().decode(base64.asString()), UTF_8);
  }

  @Test
  void pagesHaveEachKeyOnceAndOnlyTheStartOfALargeValue() {
    assertThat(all("reader", "keys", "prefix=app/&limit=3"))
        .extracting(key -> text(key.path("keyBase64")))
        .containsExactly("app/job/a", "app/job/b", "app/job/c", "app/job/part/b");
    assertThat(all("admin", "keys", "prefix=large/"))
        .hasSize(3)
        .allSatisfy(key -> {
          assertThat(text(key.path("valueBase64"))).hasSize(256);
          assertThat(key.path("size").asInt()).isEqualTo(700_000);
        });
  }

  @Test
  void theOldestContenderHoldsALockWhateverTheSizeOfAPage() {
    for (String query : List.of("limit=1", "limit=100")) {
      assertThat(all("admin", "locks", query))
          .extracting(lock ->
              "%s %s %s"
                  .formatted(
                      text(lock.path("nameBase64")),
                      lock.path("lease").asString(),
                      lock.path("waiters")))
          .containsExactly(
              "app/job 000000000000000c 1",
              "app/job/part 000000000000000b 0",
              "other 000000000000000d 0");
    }
  }

  @Test
  void aUserSeesOwnLeasesAndOfThoseOnlyTheReadableKeys() {
    List<JsonNode> own = all("editor", "leases", "limit=1");

    assertThat(own)
        .extracting(lease -> lease.path("id").asString())
        .containsExactly("000000000000000a", "000000000000000c");
    assertThat(own.getFirst().path("keysBase64"))
        .extracting(KeyspaceApiTest::text)
        .containsExactly("app/job/a");
    assertThat(all("operator", "leases", "")).isEmpty();
    assertThat(all("admin", "leases", "limit=3")).hasSize(4);
  }

  @Test
  void keysBeyondTheCallersRightsAreRefusedAlsoThroughACursor() {
    assertThat(get("reader", "keys").statusCode()).isEqualTo(403);
    assertThat(get("reader", "locks?prefix=other/").statusCode()).isEqualTo(403);
    String other = Base64.getUrlEncoder().encodeToString("other/".getBytes(UTF_8));
    assertThat(all("reader", "keys", "prefix=app/&cursor=" + other)).isEmpty();
  }

  @Test
  void onlyAnEtcdKeyspaceCanBeNamed() {
    assertThat(get("admin", "keys?group=etcd").statusCode()).isEqualTo(200);
    assertThat(get("admin", "keys?group=g1").statusCode()).isEqualTo(404);
  }

  @Test
  void wrongLimitsAndCursorsAreRefused() {
    for (String path :
        List.of("keys?limit=0", "locks?limit=101", "keys?cursor=*", "leases?cursor=x")) {
      assertThat(get("admin", path).statusCode()).as(path).isEqualTo(400);
    }
  }
}
