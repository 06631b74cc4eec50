package dev.flotilla.simulation;

import dev.flotilla.kv.engine.EngineException;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.simulation.world.HostDiskFaults;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fails as RocksDB does after a flush has failed: reads go on, but the error stays until the engine
 * is opened again. A full disk is an exceeded quota, which the free space does not show.
 */
final class FaultyEngine implements KvEngine {
  private final HostDiskFaults faults;
  private final KvEngine engine;
  private boolean hasFailed;

  FaultyEngine(HostDiskFaults faults, Supplier<KvEngine> open) {
    this.faults = faults;
    beforeWriting();
    engine = open.get();
  }

  private void beforeWriting() {
    StorageError error = faults.beforeEngineCall();
    hasFailed |= error != null;
    if (error == StorageError.DISK_FULL) {
      throw new NoSpaceException("quota exceeded", null);
    }
    if (hasFailed) {
      throw new EngineException(
          "background error", error == null ? StorageError.TRANSIENT : error, null);
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return engine.get(key);
  }

  @Override
  public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
    engine.scan(from, to, visitor);
  }

  @Override
  public void write(KvWrites writes) {
    beforeWriting();
    engine.write(writes);
  }

  @Override
  public void flush() {
    beforeWriting();
    engine.flush();
  }

  @Override
  public void checkpoint(String directory) {
    beforeWriting();
    engine.checkpoint(directory);
  }

  @Override
  public void install(String directory) {
    beforeWriting();
    engine.install(directory);
  }

  @Override
  public void close() {
    engine.close();
  }
}
