package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.exit.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Test;

class ValueInputTest {
  @Test
  void aValueLargerThanAnyClusterTakesIsRefused() {
    byte[] largest = new byte[4 << 20];
    assertThat(ValueInput.read(new ByteArrayInputStream(largest))).isEqualTo(largest);
    InputStream endless =
        new InputStream() {
          @Override
          public int read() {
            return 0;
          }
        };
    assertThatThrownBy(() -> ValueInput.read(endless))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("larger than 4 MiB");
  }

  @Test
  void aReadErrorFailsTheCommand() {
    InputStream closed =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("Bad file descriptor");
          }
        };
    assertThatThrownBy(() -> ValueInput.read(closed))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("Bad file descriptor");
  }
}
