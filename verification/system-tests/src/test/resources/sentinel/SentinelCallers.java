import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.redisson.client.codec.StringCodec;
import org.springframework.data.redis.core.StringRedisTemplate;
import redis.clients.jedis.JedisPubSub;

/** Lettuce, Spring Data Redis, Jedis and Redisson; see SentinelClients.java. */
class SentinelCallers {
  public static void main(String[] arguments) throws Exception {
    String token = System.getenv("TOKEN");
    jedis(token);
    redisson(token);
    lettuce(token);
    spring(token);
  }

  static void spring(String token) {
    var factory = SpringSettings.factory(token);
    factory.start();
    var redis = new StringRedisTemplate(factory);
    var jobs = redis.opsForList();
    work("spring", () -> jobs.leftPop("jobs:spring", Duration.ofSeconds(2)));
    write(
        "spring",
        mark -> redis.opsForSet().add("written:spring", mark),
        mark -> jobs.rightPush("jobs:spring", mark));
  }

  static void lettuce(String token) {
    var client = LettuceSettings.client(token);
    var redis = client.connect().sync();
    var worker = client.connect().sync();
    var subscriber = client.connectPubSub();
    subscriber.addListener(
        new RedisPubSubAdapter<>() {
          @Override
          public void message(String channel, String mark) {
            report("lettuce", "heard", mark);
          }
        });
    subscriber.sync().subscribe("lettuce");
    repeat("lettuce", () -> subscriber.sync().ping());
    work(
        "lettuce",
        () -> {
          var job = worker.blpop(2, "jobs:lettuce");
          return job == null ? null : job.getValue();
        });
    write(
        "lettuce",
        mark -> redis.sadd("written:lettuce", mark),
        mark -> {
          redis.publish("lettuce", mark);
          redis.rpush("jobs:lettuce", mark);
        });
  }

  static void jedis(String token) {
    var redis = JedisSettings.client(token);
    repeat(
        "jedis",
        () ->
            redis.subscribe(
                new JedisPubSub() {
                  @Override
                  public void onMessage(String channel, String mark) {
                    report("jedis", "heard", mark);
                  }
                },
                "jedis"));
    work(
        "jedis",
        () -> {
          var job = redis.blpop(2, "jobs:jedis");
          return job == null ? null : job.getLast();
        });
    write(
        "jedis",
        mark -> redis.sadd("written:jedis", mark),
        mark -> {
          redis.publish("jedis", mark);
          redis.rpush("jobs:jedis", mark);
        });
  }

  static void redisson(String token) throws Exception {
    var redis = RedissonSettings.client(token);
    var topic = redis.getTopic("redisson", StringCodec.INSTANCE);
    var jobs = redis.<String>getBlockingQueue("jobs:redisson", StringCodec.INSTANCE);
    topic.addListener(String.class, (_, mark) -> report("redisson", "heard", mark));
    work("redisson", () -> jobs.poll(2, TimeUnit.SECONDS));
    write(
        "redisson",
        redis.getSet("written:redisson", StringCodec.INSTANCE)::add,
        mark -> {
          topic.publish(mark);
          jobs.add(mark);
        });
  }

  static void write(String library, Consumer<String> store, Consumer<String> send) {
    repeat(
        library,
        () -> {
          String mark = Long.toString(System.currentTimeMillis());
          store.accept(mark);
          report(library, "wrote", mark);
          send.accept(mark);
        });
  }

  static void work(String library, Callable<String> take) {
    repeat(
        library,
        () -> {
          for (String mark = take.call(); mark != null; mark = take.call()) {
            report(library, "took", mark);
          }
        });
  }

  interface Step {
    void run() throws Exception;
  }

  static void repeat(String library, Step step) {
    Thread.ofPlatform()
        .start(() -> {
          while (true) {
            try {
              Thread.sleep(500); // paces the load; the test waits for output, not for time
              step.run();
            } catch (Exception e) {
              System.err.println(System.currentTimeMillis() + " " + library + " " + e);
            }
          }
        });
  }

  static void report(String library, String event, String mark) {
    System.out.println(library + " " + event + " " + mark + " " + System.currentTimeMillis());
  }
}
