package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.KvStats;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordKind;
import java.util.EnumSet;
import java.util.Set;

/**
 * Collects what {@code leave_unswept_keys} and {@code leave_locks} in {@code typed-keys.sh} have
 * left in the groups of a recording of level 8. A running cluster removes these records within
 * seconds, so only its files show that the recording has them.
 */
final class UnsweptRecords {
  private final Set<RecordKind> kinds = EnumSet.noneOf(RecordKind.class);
  private long flushedKeys;

  /** Reads one group, and leaves its engine open. */
  void add(KvEngine engine) {
    KvStats stats = new KvStateMachine(engine, KvOptions.unassigned(), 0).stats();
    flushedKeys += stats.keys() - stats.unflushedKeys();
    engine.scan(
        KeyCodec.slotRevisionKey(0),
        KeyCodec.slotRevisionKey(Slots.COUNT),
        (key, _) -> {
          kinds.add(RecordKind.of(key));
          return true;
        });
  }

  void assertEveryKindIsStored() {
    assertThat(kinds).contains(RecordKind.TOMBSTONE, RecordKind.FLUSH_LOCK, RecordKind.GARBAGE);
    assertThat(flushedKeys).as("flushed keys that are still stored").isGreaterThan(100);
  }
}
