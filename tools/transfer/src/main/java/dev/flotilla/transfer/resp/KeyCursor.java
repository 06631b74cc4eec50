package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.file.RecordSpool;
import dev.flotilla.transfer.file.ScratchFiles;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists a database's keys with SCAN. Kvrocks is listed into a temporary file first, because it
 * would forget a cursor that waits while a page's keys are copied.
 */
public final class KeyCursor implements AutoCloseable {
  /** Sends a SCAN, and returns its reply. */
  public interface Scanner {
    Reply scan(ByteString cursor, int count) throws InterruptedException;
  }

  private static final ByteString START = ByteString.copyFromUtf8(ElementPage.START);

  private final Scanner scanner;
  private final int count;
  private final @Nullable KvrocksScan kvrocks;
  private final RecordSpool spool = new RecordSpool(ScratchFiles.ofSystem());
  private @Nullable ByteString cursor = START;
  private long position;

  public KeyCursor(RedisLink server, int count, Scanner scanner) {
    this.scanner = scanner;
    this.count = count;
    this.kvrocks = server.isKvrocks() ? new KvrocksScan(server.isInCluster()) : null;
  }

  /** Returns about as many keys as were asked for, or null at the end. */
  public @Nullable List<ByteString> next() throws InterruptedException {
    if (kvrocks != null) {
      return next(kvrocks);
    }
    if (cursor == null) {
      return null;
    }
    Reply page = scanner.scan(cursor, count);
    ByteString next = ByteString.copyFromUtf8(RedisReplies.text(RedisReplies.item(page, 0)));
    cursor = next.equals(START) ? null : next;
    return RedisReplies.strings(RedisReplies.item(page, 1));
  }

  private @Nullable List<ByteString> next(KvrocksScan scan) throws InterruptedException {
    for (ByteString from = scan.cursor(); from != null; from = scan.cursor()) {
      int wanted = scan.count(count);
      Reply page = scanner.scan(from, wanted);
      RedisReplies.strings(RedisReplies.item(page, 1)).stream()
          .skip(scan.advance(page, 1, wanted))
          .forEach(spool::add);
    }
    List<ByteString> keys = new ArrayList<>();
    while (position < spool.end() && keys.size() < count) {
      keys.add(spool.read(position));
      position += Integer.BYTES + keys.getLast().size();
    }
    return keys.isEmpty() ? null : keys;
  }

  @Override
  public void close() {
    spool.close();
  }
}
