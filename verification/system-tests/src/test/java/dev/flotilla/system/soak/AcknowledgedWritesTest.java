package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AcknowledgedWritesTest {
  private final Map<String, String> store = new HashMap<>();
  private final AcknowledgedWrites<Map<String, String>> writes =
      new AcknowledgedWrites<>(
          "key", /* keys= */ 1, this::write, (map, key) -> Optional.ofNullable(map.get(key)));

  private boolean appliesWrites = true;
  private boolean acknowledgesWrites = true;

  private void write(Map<String, String> map, String key, String value) throws IOException {
    if (appliesWrites) {
      map.put(key, value);
    }
    if (!acknowledgesWrites) {
      throw new IOException("no reply");
    }
  }

  @Test
  void aLostWriteIsFoundBeforeItsKeyIsOverwritten() throws IOException {
    writes.step(store);
    appliesWrites = false;
    writes.step(store);
    appliesWrites = true;

    assertThatThrownBy(() -> writes.step(store)).isInstanceOf(AssertionError.class);
  }

  @Test
  void aFailedWriteMayOrMayNotTakeEffect() throws IOException {
    writes.step(store);
    acknowledgesWrites = false;
    assertThatIOException().isThrownBy(() -> writes.step(store));
    writes.verify(store);

    appliesWrites = false;
    assertThatIOException().isThrownBy(() -> writes.step(store));
    writes.verify(store);
  }
}
