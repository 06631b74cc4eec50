package dev.flotilla.kv.engine;

import java.util.concurrent.Executor;

/** Never runs background drains, so writes reach the underlying engine as late as possible. */
final class LateWriteBackEngineTest extends WriteBackEngineTest {
  @Override
  Executor drains() {
    return later -> {};
  }
}
