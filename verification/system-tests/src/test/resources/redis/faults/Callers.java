// A subscriber and three writers of each Java library, with default settings; see
// FaultedLibraries.java. Argument: PORT.
import io.lettuce.core.RedisFuture;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import org.redisson.Redisson;
import org.redisson.api.BatchOptions;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.Response;
import redis.clients.jedis.exceptions.JedisException;

record Push(String key, String mark) {}

interface Sender {
  void send(String kind, List<Push> pushes) throws Exception;
}

static final Map<String, Integer> SIZES = Map.of("lone", 1, "pipeline", 40, "multi", 3);

String port;

void main(String[] arguments) throws InterruptedException {
  port = arguments[0];
  lettuce();
  redisson();
  jedis();
}

String url(String library) {
  return "redis://default:" + library + "@127.0.0.1:" + port + "/1";
}

void lettuce() {
  var client = io.lettuce.core.RedisClient.create(url("lettuce"));
  var subscriber = client.connectPubSub();
  subscriber.addListener(
      new RedisPubSubAdapter<>() {
        @Override
        public void message(String channel, String text) {
          IO.println("lettuce heard " + text);
        }
      });
  subscriber.sync().subscribe("news");
  var connections = new HashMap<String, io.lettuce.core.api.async.RedisAsyncCommands<String, String>>();
  SIZES.keySet().forEach(kind -> connections.put(kind, client.connect().async()));
  startWriters(
      "lettuce",
      Duration.ofSeconds(60),
      (kind, pushes) -> {
        var commands = connections.get(kind);
        List<RedisFuture<?>> replies = new ArrayList<>();
        if (kind.equals("multi")) {
          replies.add(commands.multi());
        }
        pushes.forEach(push -> replies.add(commands.rpush(push.key(), push.mark())));
        if (kind.equals("multi")) {
          replies.add(commands.exec());
        }
        for (var reply : replies.reversed()) {
          reply.get();
        }
      });
}

void redisson() {
  var config = new Config().setUsername("default").setPassword("redisson");
  config.setCodec(StringCodec.INSTANCE);
  var server = config.useSingleServer().setAddress("redis://127.0.0.1:" + port).setDatabase(1);
  var client = Redisson.create(config);
  client.getTopic("news").addListener(String.class, (_, text) -> IO.println("redisson heard " + text));
  startWriters(
      "redisson",
      Duration.ofMillis(server.getTimeout()),
      (kind, pushes) -> {
        if (kind.equals("lone")) {
          client.getList(pushes.getFirst().key()).add(pushes.getFirst().mark());
          return;
        }
        var options = BatchOptions.defaults();
        if (kind.equals("multi")) {
          options.executionMode(BatchOptions.ExecutionMode.IN_MEMORY_ATOMIC);
        }
        var batch = client.createBatch(options);
        pushes.forEach(push -> batch.getList(push.key()).addAsync(push.mark()));
        batch.execute();
      });
}

void jedis() throws InterruptedException {
  var client = redis.clients.jedis.RedisClient.create(URI.create(url("jedis")));
  startWriters(
      "jedis",
      Duration.ofSeconds(2),
      (kind, pushes) -> {
        List<Response<Long>> replies = new ArrayList<>();
        switch (kind) {
          case "lone" -> client.rpush(pushes.getFirst().key(), pushes.getFirst().mark());
          case "pipeline" -> {
            try (var pipeline = client.pipelined()) {
              pushes.forEach(push -> replies.add(pipeline.rpush(push.key(), push.mark())));
            }
          }
          default -> {
            try (var multi = client.multi()) {
              pushes.forEach(push -> replies.add(multi.rpush(push.key(), push.mark())));
              multi.exec();
            }
          }
        }
        replies.forEach(Response::get);
      });
  // Jedis leaves it to the application to subscribe again.
  while (true) {
    try (var subscriber = new Jedis(URI.create(url("jedis")))) {
      subscriber.subscribe(
          new JedisPubSub() {
            @Override
            public void onMessage(String channel, String text) {
              IO.println("jedis heard " + text);
            }
          },
          "news");
    } catch (JedisException e) {
      Thread.sleep(200);
    }
  }
}

void startWriters(String library, Duration timeout, Sender sender) {
  for (String kind : SIZES.keySet()) {
    Thread.ofPlatform().daemon().start(() -> write(library, kind, timeout, sender));
  }
}

void write(String library, String kind, Duration timeout, Sender sender) {
  for (long round = System.currentTimeMillis(); ; round++) {
    List<Push> pushes = new ArrayList<>();
    for (int i = 0; i < SIZES.get(kind); i++) {
      pushes.add(new Push(library + ":" + kind + ":" + i % 20, round + "." + i));
    }
    long start = System.nanoTime();
    String outcome;
    try {
      sender.send(kind, pushes);
      outcome = "done " + kind + " " + round + " " + pushes.size();
    } catch (Exception e) {
      outcome = "failed " + kind + " " + round + " " + e.toString().lines().findFirst().orElse("");
    }
    if (System.nanoTime() - start >= timeout.toNanos()) {
      IO.println(library + " unanswered " + kind + " " + round);
    }
    IO.println(library + " " + outcome);
    LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
  }
}
