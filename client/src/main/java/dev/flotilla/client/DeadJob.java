package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.queue.JobRecord;

/** A job that has no attempts left. It stays until it is retried or discarded. */
public final class DeadJob<T> {
  private final String id;
  private final JobRecord record;
  private final Codec<T> codec;

  DeadJob(String id, ByteString stored, Codec<T> codec) {
    this.id = id;
    this.record =
        JobRecord.decode(stored)
            .orElseGet(() ->
                new JobRecord(
                    0, 0, "", "the key's value is not a job that this version can read", stored));
    this.codec = codec;
  }

  /** Returns the id for {@link JobQueue#retry} and {@link JobQueue#discard}. */
  public String id() {
    return id;
  }

  /** Returns how many attempts have failed. */
  public int attempts() {
    return record.attempts();
  }

  /** Returns why the last attempt has failed, in one line. */
  public String error() {
    return record.error();
  }

  /**
   * Returns the value that was enqueued.
   *
   * @throws IllegalStateException when the codec cannot decode it
   */
  public T value() {
    return CodecCalls.decode(codec, record.payload().toByteArray(), "job " + id);
  }

  @Override
  public String toString() {
    return "job " + id + ": " + error();
  }
}
