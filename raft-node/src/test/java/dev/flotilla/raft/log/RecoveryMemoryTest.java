package dev.flotilla.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reading a log at startup needs the same buffers however many segments the log has. */
final class RecoveryMemoryTest {
  private static final int ENTRIES = 200;

  private final SimulatedDisk disk = new SimulatedDisk();
  private final Set<ByteBuffer> buffers = Collections.newSetFromMap(new IdentityHashMap<>());

  @BeforeEach
  void writeManySegments() throws IOException {
    try (WriteAheadLog log = Logs.open(disk)) {
      GroupLog group = log.create(1, Logs.base(0, 0));
      for (int index = 1; index <= ENTRIES; index++) {
        group.append(List.of(Logs.entry(index, 1, "x".repeat(4_096))));
        log.sync();
      }
    }
    assertThat(disk.list(Logs.DIRECTORY)).hasSizeGreaterThanOrEqualTo(ENTRIES);
  }

  /** Wraps a disk or a file, and records the buffers into which more than a header is read. */
  private <T> T recording(Class<T> type, T real) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (method.getName().equals("read")
              && arguments[1] instanceof ByteBuffer buffer
              && buffer.capacity() > LogFormat.SEGMENT_HEADER_BYTES) {
            buffers.add(buffer);
          }
          Object result = method.invoke(real, arguments);
          return result instanceof DiskFile file ? recording(DiskFile.class, file) : result;
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Test
  void recoverySharesItsBufferAmongTheSegments() throws IOException {
    try (WriteAheadLog log = Logs.open(recording(Disk.class, disk))) {
      assertThat(log.group(1).orElseThrow().lastIndex()).isEqualTo(ENTRIES);
    }
    assertThat(buffers.size()).isBetween(1, 3);
  }

  @Test
  void repairSharesItsBufferAmongTheSegments() throws IOException {
    LogRepair.read(recording(Disk.class, disk), Logs.DIRECTORY, Logs.IDENTITY).close();
    assertThat(buffers.size()).isBetween(1, 3);
  }
}
