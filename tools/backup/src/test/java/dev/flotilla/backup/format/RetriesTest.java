package dev.flotilla.backup.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.backup.storage.TargetException.Kind;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class RetriesTest {
  private final List<String> log = new ArrayList<>();
  private Duration now = Duration.ZERO;

  private final Retries retries =
      new Retries(
          new Clock() {
            @Override
            public long nanoTime() {
              return now.toNanos();
            }

            @Override
            public long wallMillis() {
              return now.toMillis();
            }
          },
          pause -> now = now.plus(pause),
          line -> log.add(now.toSeconds() + " s: " + line));

  private void failTwice(Duration each) throws IOException {
    AtomicInteger attempts = new AtomicInteger();
    var _ =
        retries.run(
            "list it",
            () -> {
              if (attempts.incrementAndGet() > 2) {
                return true;
              }
              now = now.plus(each);
              throw new TargetException(Kind.TRANSIENT, "no answer");
            });
  }

  @Test
  void theFirstStallIsLoggedImmediately() throws IOException {
    failTwice(Duration.ofSeconds(30));
    assertThat(log).startsWith("30 s: trying for up to 5 minutes to list it: no answer");
  }

  @Test
  void aStoreRetriesARead() throws IOException {
    MemoryTarget objects = new MemoryTarget();
    new ObjectStore(objects, null).put("g/a", new byte[] {7});
    AtomicInteger calls = new AtomicInteger();
    InvocationHandler failsOnce =
        (_, method, arguments) -> {
          if (method.getName().equals("get") && calls.getAndIncrement() == 0) {
            throw new TargetException(Kind.TRANSIENT, "no answer");
          }
          return method.invoke(objects, arguments);
        };
    Target target =
        (Target)
            Proxy.newProxyInstance(
                Target.class.getClassLoader(), new Class<?>[] {Target.class}, failsOnce);

    assertThat(new ObjectStore(target, null, retries).get("g/a")).containsExactly(7);
    assertThat(calls).hasValue(2);
  }

  @Test
  void twoQuickFailuresAreNotLogged() throws IOException {
    failTwice(Duration.ofMillis(20));
    assertThat(log).isEmpty();
  }
}
