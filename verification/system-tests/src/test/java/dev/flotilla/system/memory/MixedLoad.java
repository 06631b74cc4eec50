package dev.flotilla.system.memory;

import static dev.flotilla.system.memory.Values.MEBIBYTE;
import static dev.flotilla.system.memory.Values.assertIntact;
import static dev.flotilla.system.memory.Values.base64;
import static dev.flotilla.system.memory.Values.bulk;
import static dev.flotilla.system.memory.Values.letters;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The kinds of heavy clients. Each request is within the limits that the manual states. */
final class MixedLoad {
  /** The number of clients of each kind that waits for events. */
  private static final int RECEIVERS = 10;

  private static final String LARGE_VALUE = letters("large value", 4_000_000);
  private static final String BLOB = letters("blob", MEBIBYTE);
  private static final String DOCUMENT = letters("document", 100_000);
  private static final String EVENT = letters("watched", 1_000_000);
  private static final String MESSAGE = letters("message", 500_000);
  private static final String JOB = letters("job", 100_000);

  private static final String ETCD_VALUE = letters("etcd", 300_000);
  private static final Grpc.Upload ETCD_PUT = Grpc.put("watched", ETCD_VALUE);

  /** The values under "range/few/" fit the 16 MiB that a range in JSON may always have. */
  private static final int FEW_ETCD_KEYS = 20;

  private static final int BATCH_OPERATIONS = 40;
  private static final int MEMBERS_PER_COMMAND = 5_000;
  private static final int MEMBERS = 100_000;

  /** The size of the largest commands and replies. */
  private final int largeMebibytes;

  private final int documents;
  private final int etcdKeys;

  /** Writes the data that the clients read. */
  MixedLoad(SizedCluster cluster) throws IOException {
    largeMebibytes = cluster.heapMebibytes() / 7;
    documents = largeMebibytes * 10;
    etcdKeys = largeMebibytes * 3;
    try (RespSocket redis = cluster.connect(Port.REDIS)) {
      Resp.expect(redis.write(command("SET", "large", LARGE_VALUE)), "+OK");
      for (int i = 0; i < largeMebibytes; i++) {
        redis.write(Resp.command("RPUSH documents", 0, 10, _ -> Stream.of(DOCUMENT)));
        Resp.expect(redis, ":");
      }
      for (int first = 0; first < MEMBERS; first += MEMBERS_PER_COMMAND) {
        int end = first + MEMBERS_PER_COMMAND;
        redis.write(Resp.command("ZADD ranking", first, end, i -> Stream.of("" + i, member(i))));
        Resp.expect(redis, ":");
      }
    }
    try (RespSocket etcd = cluster.connect(Port.ETCD)) {
      for (int i = 0; i < etcdKeys; i++) {
        String key = (i < FEW_ETCD_KEYS ? "range/few/" : "range/") + i;
        new Http(etcd.write(Http.etcdPut(key, ETCD_VALUE))).body();
      }
    }
  }

  void start(HeavyClients clients, FlotillaClient java) {
    startRedisCommands(clients);
    startRedisReceivers(clients);
    startHttp(clients);
    startEtcdGrpc(clients);
    startEtcdJson(clients);
    startJava(clients, java);
  }

  private void startRedisCommands(HeavyClients clients) {
    String mset = Resp.command("MSET", 0, largeMebibytes, i -> Stream.of("blob:" + i, BLOB));
    redis(clients, "MSET", 1, mset, "+OK");
    String list = "*" + documents + (" " + bulk(DOCUMENT)).repeat(documents);
    redis(clients, "LRANGE", 2, command("LRANGE", "documents", "0", "-1"), list);
    String ranking =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> bulk(member(i)) + " " + bulk("" + i))
            .collect(Collectors.joining(" ", "*" + 2 * MEMBERS + " ", ""));
    redis(clients, "ZRANGE", 2, command("ZRANGE", "ranking", "0", "-1", "WITHSCORES"), ranking);
    String value = bulk(LARGE_VALUE);
    redis(clients, "GET pipeline", 2, command("GET", "large").repeat(3), value, value, value);
    String multi = command("MULTI") + command("SET", "queued", LARGE_VALUE) + command("EXEC");
    redis(clients, "MULTI", 1, multi, "+OK", "+QUEUED", "*1 +OK");
  }

  private static void startRedisReceivers(HeavyClients clients) {
    redis(clients, "PUBLISH", 1, command("PUBLISH", "news", MESSAGE), ":");
    String message = "*3 $7 message $4 news " + bulk(MESSAGE);
    redis(
        clients, "SUBSCRIBE", RECEIVERS, command("SUBSCRIBE", "news"), "*3 $9 subscribe", message);

    redis(clients, "SET of a tracked key", 1, command("SET", "tracked:key", JOB), "+OK");
    String resp3 = command("HELLO", "3");
    String invalidation = ">2 $10 invalidate";
    String track = resp3 + command("CLIENT", "TRACKING", "ON") + command("EXISTS", "tracked:key");
    redis(clients, "tracking", RECEIVERS, track, "%", "+OK", ":", invalidation);
    String broadcast = resp3 + command("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "tracked:");
    redis(clients, "tracking with BCAST", RECEIVERS, broadcast, "%", "+OK", invalidation);

    // Jobs are scarce, so most consumers are blocked at any moment.
    String push = command("LPUSH", "jobs", JOB, JOB) + command("LTRIM", "jobs", "0", "9");
    redis(clients, "LPUSH", 1, push, ":", "+OK");
    redis(clients, "BLPOP", RECEIVERS, command("BLPOP", "jobs", "0"), "*2 $4 jobs " + bulk(JOB));
    redis(clients, "BLPOP that times out", RECEIVERS, command("BLPOP", "empty", "2"), "*-1");
  }

  private static void redis(
      HeavyClients clients, String kind, int count, String request, String... replies) {
    clients.start(
        "Redis " + kind, count, Port.REDIS, request, socket -> Resp.expect(socket, replies));
  }

  private static void startHttp(HeavyClients clients) {
    clients.start("HTTP PUT", 2, Port.HTTP, Http.put("watched", EVENT), MixedLoad::readBody);
    clients.start("HTTP batch", 1, Port.HTTP, batch(), MixedLoad::readBody);
    clients.start(
        "HTTP GET",
        2,
        Port.HTTP,
        Http.get("/v1/kv/redis/0/large"),
        socket -> assertIntact(new Http(socket).body(), LARGE_VALUE));
    clients.start(
        "HTTP watch",
        RECEIVERS,
        Port.HTTP,
        Http.get("/v1/kv:watch?key=watched"),
        socket -> new Http(socket).expectInStream("\"value\":\"", EVENT + "\""));
  }

  private void startEtcdGrpc(HeavyClients clients) {
    clients.start(
        "etcd gRPC put",
        1,
        Port.ETCD,
        ETCD_PUT.start(),
        socket -> new Grpc(socket).finish(ETCD_PUT));
    clients.start(
        "etcd gRPC range",
        1,
        Port.ETCD,
        Grpc.range("range/"),
        socket -> {
          RangeResponse range = RangeResponse.parseFrom(new Grpc(socket).nextMessage());
          assertThat(range.getKvsCount()).isEqualTo(etcdKeys);
          range.getKvsList().forEach(kv -> assertIntact(kv.getValue().toStringUtf8(), ETCD_VALUE));
        });
    clients.start(
        "etcd gRPC watch",
        RECEIVERS,
        Port.ETCD,
        Grpc.watch("watched", 1),
        socket -> {
          Grpc call = new Grpc(socket);
          WatchResponse response;
          do {
            response = WatchResponse.parseFrom(call.nextMessage());
            if (response.getCanceled()) {
              throw new Refused(response.getCancelReason());
            }
          } while (response.getEventsCount() == 0);
          assertIntact(response.getEvents(0).getKv().getValue().toStringUtf8(), ETCD_VALUE);
        });
  }

  private static void startEtcdJson(HeavyClients clients) {
    String value = base64(ETCD_VALUE) + "\"";
    clients.start(
        "etcd JSON put", 1, Port.ETCD, Http.etcdPut("watched", ETCD_VALUE), MixedLoad::readBody);
    String range =
        "{\"key\":\"%s\",\"range_end\":\"%s\"}"
            .formatted(base64("range/few/"), base64("range/few0"));
    clients.start(
        "etcd JSON range",
        1,
        Port.ETCD,
        Http.postJson("/v3/kv/range", range),
        socket ->
            assertThat(
                    Stream.of(new Http(socket).body().split("\"value\":\""))
                        .filter(part -> part.startsWith(value))
                        .count())
                .as("intact values")
                .isEqualTo(FEW_ETCD_KEYS));
    clients.start(
        "etcd JSON watch",
        RECEIVERS,
        Port.ETCD,
        Http.etcdWatch("watched", 1),
        socket -> new Http(socket).expectInStream("\"value\":\"", value));
  }

  private static void startJava(HeavyClients clients, FlotillaClient java) {
    clients.start("Java put", () -> java.put("java", EVENT));
    clients.start(
        "Java get",
        () -> assertIntact(java.get("redis/0/large").orElseThrow().text(), LARGE_VALUE));
    clients.start(
        "Java keyspace list",
        () -> assertThat(java.keyspace().list("range/few/")).hasSize(FEW_ETCD_KEYS));
    clients.start(
        "Java protocol get",
        1,
        Port.HTTP,
        Http.exchange(Call.newBuilder().setGet(ByteString.copyFromUtf8("redis/0/large"))),
        socket -> expectInAnswers(socket, LARGE_VALUE));
    clients.start(
        "Java protocol watch",
        RECEIVERS,
        Port.HTTP,
        () -> Http.exchangeWatch("watched", java.watch("watched").position()),
        socket -> expectInAnswers(socket, EVENT));
  }

  private static void expectInAnswers(RespSocket socket, String value) throws IOException {
    InputStream answers = new Http(socket).stream();
    ByteString received = ByteString.EMPTY;
    while (received.isEmpty()) {
      Answer answer = Answer.parseDelimitedFrom(answers);
      if (answer == null) {
        throw new EOFException("the balancer ended the stream");
      } else if (answer.hasFailure()) {
        assertThat(answer.getFailure().getCode()).isIn("OVERLOADED", "UNAVAILABLE", "TIMEOUT");
        throw new Refused(answer.getFailure().getCode());
      } else if (!answer.getUpdate().getLoss().isEmpty()) {
        throw new Refused(answer.getUpdate().getLoss());
      }
      received =
          answer.getUpdate().getChangesCount() > 0
              ? answer.getUpdate().getChanges(0).getKv().getValue()
              : answer.getKey().getValue();
    }
    assertIntact(received.toStringUtf8(), value);
  }

  private static String batch() {
    String put = "{\"op\":\"put\",\"key\":\"batch/%s\",\"value\":\"%s\"}";
    return Http.postJson(
        "/v1/kv:batch",
        IntStream.range(0, BATCH_OPERATIONS)
            .mapToObj(i -> put.formatted(i, DOCUMENT))
            .collect(Collectors.joining(",", "{\"ops\":[", "]}")));
  }

  private static String member(int index) {
    return "member-%040d".formatted(index);
  }

  private static void readBody(RespSocket socket) throws IOException {
    new Http(socket).body();
  }
}
