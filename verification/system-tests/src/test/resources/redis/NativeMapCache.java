import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RMapCacheNative;
import org.redisson.api.RedissonClient;
import org.redisson.api.listener.MapExpiredListener;
import org.redisson.api.redisnode.RedisNodes;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/** Uses Redisson's map cache that leaves the expiry of entries to the server. */
class NativeMapCache {
  public static void main(String[] arguments) throws InterruptedException {
    Config config = new Config();
    config.useSingleServer().setAddress("redis://127.0.0.1:" + arguments[0]).setTimeout(30_000);
    RedissonClient client = Redisson.create(config);
    try {
      client.getRedisNodes(RedisNodes.SINGLE).getInstance().setConfig("notify-keyspace-events", "Eh");
      use(client.getMapCacheNative("map", StringCodec.INSTANCE));
      System.out.println("all as expected");
    } finally {
      client.shutdown();
    }
  }

  private static void use(RMapCacheNative<String, String> map) throws InterruptedException {
    Duration hour = Duration.ofHours(1);
    CountDownLatch expired = new CountDownLatch(1);
    map.addListener((MapExpiredListener) (name, field) -> expired.countDown());
    expect(null, map.put("a", "1", hour));
    expect("1", map.putIfAbsent("a", "2", hour));
    expect(true, map.fastPut("b", "2", hour));
    expect(true, map.fastPutIfAbsent("c", "3", hour));
    expect(true, map.remainTimeToLive("c") > hour.toMillis() / 2);
    expect(true, map.clearExpire("c"));
    expect(-1L, map.remainTimeToLive("c"));
    expect(true, map.expireEntry("a", Duration.ofMillis(50)));
    expect(true, expired.await(30, TimeUnit.SECONDS));
    expect(Map.of("b", "2", "c", "3"), map.readAllMap());
    expect(2, map.size());
  }

  private static void expect(Object expected, Object found) {
    if (!Objects.equals(expected, found)) {
      throw new AssertionError("expected " + expected + ", found " + found);
    }
  }
}
