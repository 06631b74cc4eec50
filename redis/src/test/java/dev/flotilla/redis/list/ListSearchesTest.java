package dev.flotilla.redis.list;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import java.lang.management.ManagementFactory;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ListSearchesTest {
  private final RedisFixture redis = new RedisFixture();

  /** One script of Redisson's delayed queue scans its whole list a hundred times. */
  @Test
  void lposAllocatesFewerBytesThanItScans() {
    int elements = 5_000;
    String padding = "x".repeat(200);
    Stream<String> ids = IntStream.range(0, elements).mapToObj(i -> i + padding);
    redis.call(Stream.concat(Stream.of("RPUSH", "ids"), ids).toArray(String[]::new));
    redis.run("LPOS ids none");
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    Reply position = redis.run("LPOS ids 4999" + padding);
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;

    assertThat(position).isEqualTo(Reply.integer(4_999));
    assertThat(allocated / elements).isLessThan(padding.length());
  }
}
