import java.util.Objects;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.csc.CacheConfig;
import redis.clients.jedis.exceptions.JedisException;

/** Reads one hash field through Jedis's client-side cache, and prints each new value of a hit. */
class CachedField {
  public static void main(String[] arguments) throws InterruptedException {
    RedisClient client =
        RedisClient.builder()
            .hostAndPort("127.0.0.1", Integer.parseInt(arguments[0]))
            .clientConfig(DefaultJedisClientConfig.builder().resp3().build())
            .cacheConfig(CacheConfig.builder().build())
            .build();
    client.ping();
    // The pause only paces this sample application. The test waits for its output.
    for (String last = ""; ; Thread.sleep(20)) {
      try {
        String value = Objects.requireNonNullElse(client.hmget("h", "f").getFirst(), "nothing");
        if (client.getCache().getAndResetStats().getHitCount() > 0 && !value.equals(last)) {
          System.out.println("cached " + value);
          last = value;
        }
      } catch (JedisException e) {
        System.err.println(e);
      }
    }
  }
}
