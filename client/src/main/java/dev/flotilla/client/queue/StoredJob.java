package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A job as it was read or written, with the revision that its next change requires. */
public record StoredJob(JobKey key, long revision, JobRecord record) {
  /** Returns empty if the key or the value was not written by a queue of this version. */
  static Optional<StoredJob> of(JobKey key, long revision, @Nullable ByteString value) {
    return Optional.ofNullable(value)
        .filter(any -> !key.id().isEmpty())
        .flatMap(JobRecord::decode)
        .map(record -> new StoredJob(key, revision, record));
  }
}
