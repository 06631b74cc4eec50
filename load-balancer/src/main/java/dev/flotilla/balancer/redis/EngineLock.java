package dev.flotilla.balancer.redis;

import dev.flotilla.redis.session.EngineAccess;
import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Lets the connections of several event loops share one engine. All that is said to run on the
 * engine's loop runs under this lock. Sockets, TLS and cached reads need none.
 */
final class EngineLock implements Executor {
  private final ReentrantLock lock = new ReentrantLock();
  private final EventLoop loop;

  EngineLock(EventLoop loop) {
    this.loop = loop;
  }

  /** Runs a task of the engine. */
  @Override
  public void execute(Runnable task) {
    loop.execute(() -> {
      lock.lock();
      try {
        task.run();
      } finally {
        lock.unlock();
      }
    });
  }

  /**
   * @param home the connection's own loop
   * @param isAlone whether the engine has nothing of the connection
   */
  EngineAccess forConnection(EventLoop home, BooleanSupplier isAlone) {
    return new Access(home, isAlone);
  }

  /** Only the connection's own loop changes it: another thread finds it joined already. */
  @SuppressWarnings("LockNotBeforeTry") // the callers of enter have the try
  private final class Access implements EngineAccess {
    private final EventLoop home;
    private final BooleanSupplier isAlone;
    private boolean joined;
    private boolean locked;
    private int depth;

    Access(EventLoop home, BooleanSupplier isAlone) {
      this.home = home;
      this.isAlone = isAlone;
    }

    @Override
    public void enter() {
      if (depth++ == 0 && joined) {
        lock.lock();
        locked = true;
        if (isAlone.getAsBoolean()) {
          release(); // so that its replies are sent without the lock
        }
      }
    }

    @Override
    public void join() {
      if (!joined) {
        // Another thread would take a lock that nobody releases, and so stop the whole port.
        if (!home.inEventLoop() || (depth == 0 && !lock.isHeldByCurrentThread())) {
          throw new IllegalStateException("a connection is used outside its turn");
        }
        if (depth > 0) {
          lock.lock();
          locked = true;
        }
        joined = true;
      }
    }

    @Override
    public void leave() {
      if (--depth == 0 && locked) {
        release();
      }
    }

    private void release() {
      joined = !isAlone.getAsBoolean();
      locked = false;
      lock.unlock();
    }
  }
}
