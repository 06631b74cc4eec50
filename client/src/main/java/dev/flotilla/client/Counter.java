package dev.flotilla.client;

import java.time.Duration;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A 64-bit counter stored under a key, which reads as 0 while the key is absent. Each change is one
 * replicated operation, so concurrent callers never conflict. Immutable and thread-safe. Calls fail
 * with a {@link FlotillaException} as those of {@link FlotillaClient} do.
 */
public final class Counter {
  private final FlotillaClient client;
  private final String key;
  private final @Nullable Duration timeToLive;

  Counter(FlotillaClient client, String key, @Nullable Duration timeToLive) {
    this.client = client;
    this.key = key;
    this.timeToLive = timeToLive;
  }

  /**
   * Returns a counter that resets to 0 this long after its first change. Later changes do not
   * extend the time.
   *
   * {@snippet :
   * Counter calls = client.counter("calls/alice").ttl(Duration.ofMinutes(1));
   * }
   */
  public Counter ttl(Duration window) {
    return new Counter(client, key, window);
  }

  /**
   * Returns the counter's current value.
   *
   * {@snippet :
   * long visits = client.counter("visits").get();
   * }
   *
   * @throws NotAppliedException with the reason {@code INVALID} when the value is not a number
   */
  public long get() {
    return client
        .get(key)
        .map(StoredValue::asCounter)
        .orElse(OptionalLong.of(0))
        .orElseThrow(() ->
            new NotAppliedException(
                Outcome.Reason.INVALID, "the value of " + key + " is not a number"));
  }

  /**
   * Adds {@code delta} and returns the new value.
   *
   * {@snippet :
   * long stock = client.counter("stock").add(20);
   * }
   */
  public long add(long delta) {
    return client.execute(request(delta)).sum();
  }

  /**
   * Adds 1 unless the sum would exceed the limit; returns whether it did.
   *
   * {@snippet :
   * boolean admitted = client.counter("seats").incrementUpTo(200);
   * }
   */
  public boolean incrementUpTo(long max) {
    return client.execute(request(1).between(Long.MIN_VALUE, max)).isPresent();
  }

  /**
   * Subtracts 1 unless the result would be below the limit; returns whether it did.
   *
   * {@snippet :
   * boolean sold = client.counter("stock").decrementDownTo(0);
   * }
   */
  public boolean decrementDownTo(long min) {
    return client.execute(request(-1).between(min, Long.MAX_VALUE)).isPresent();
  }

  private Request.Add request(long delta) {
    Request.Add add = Request.add(key, delta);
    return timeToLive == null ? add : add.ttl(timeToLive);
  }
}
