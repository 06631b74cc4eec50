package dev.flotilla.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A record may count as short-lived only while the engine lacks its key. */
class WriteBatchTest {
  private final byte[] key = {0, 1, 2};
  private final KvEngine engine =
      new WriteBackEngine(
          new InMemoryEngine(new SimulatedDisk(), "state"),
          Runnable::run,
          8 << 10,
          RecordKeys.EXPIRY);
  private final WriteBatch batch = new WriteBatch(engine);

  @Test
  void aRecordIsShortLivedOnlyInTheBatchThatCreatesIt() {
    batch.putShortLived(key, new byte[] {1});
    assertThat(batch.isShortLived(key)).isTrue();
    batch.commit();
    engine.flush();

    batch.delete(key);
    batch.commit();
    assertThat(engine.get(key)).isNull();
  }

  @Test
  void scansSeeEarlierAndLaterChangesInOrderButNoneThatWereRolledBack() {
    batch.put(new byte[] {0, 1, 5}, new byte[] {5});
    batch.put(key, new byte[] {2});
    assertThat(scannedValues()).containsExactly(2, 5);

    batch.setSavepoint();
    batch.delete(key);
    batch.put(new byte[] {0, 1, 3}, new byte[] {3});
    assertThat(scannedValues()).containsExactly(3, 5);

    batch.rollback();
    assertThat(scannedValues()).containsExactly(2, 5);
    batch.commit();
    assertThat(scannedValues()).containsExactly(2, 5);
  }

  private List<Integer> scannedValues() {
    List<Integer> values = new ArrayList<>();
    batch.scanArea(key, null, (_, value) -> values.add((int) value[0]));
    return values;
  }

  @Test
  void deletingARecordThatOneBatchDeletedAndRecreatedDoesNotRevealItsOldValue() {
    batch.put(key, new byte[] {1});
    batch.commit();

    batch.delete(key);
    batch.putShortLived(key, new byte[] {2});
    batch.commit();
    assertThat(engine.get(key)).isEqualTo(new byte[] {2});

    batch.delete(key);
    batch.commit();
    assertThat(engine.get(key)).isNull();
  }
}
