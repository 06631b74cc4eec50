package dev.flotilla.redis.runtime;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaUsage;
import dev.flotilla.redis.view.ValueSizes;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The size settings for large jobs. A job is a command, a MULTI or a script; an ordinary job
 * commits optimistically in one transaction, but a large job is too big for that, so it locks its
 * keys and commits in several steps. Tests lower these sizes to get many steps from little data.
 *
 * @param maxOrdinaryRecords the number of keys and B+tree pages in a commit above which a job
 *     counts as large, even if it would fit an ordinary transaction
 * @param recordsPerLogEntry the number of keys or pages per step, which is one Raft log entry
 * @param quotaUsage supplies the usage of each storage quota, by key prefix; may be called from any
 *     thread
 * @param valueSizes the configured sizes of values, which the cluster may restrict
 */
public record LargeJobOptions(
    int maxOrdinaryRecords,
    int recordsPerLogEntry,
    Supplier<Map<ByteString, QuotaUsage>> quotaUsage,
    ValueSizes valueSizes) {
  public static final LargeJobOptions DEFAULT = new LargeJobOptions(Integer.MAX_VALUE, 400);

  public LargeJobOptions(int maxOrdinaryRecords, int recordsPerLogEntry) {
    this(maxOrdinaryRecords, recordsPerLogEntry, Map::of, ValueSizes.INLINE);
  }

  public LargeJobOptions withQuotaUsage(Supplier<Map<ByteString, QuotaUsage>> usage) {
    return new LargeJobOptions(maxOrdinaryRecords, recordsPerLogEntry, usage, valueSizes);
  }

  public LargeJobOptions withValueSizes(ValueSizes sizes) {
    return new LargeJobOptions(maxOrdinaryRecords, recordsPerLogEntry, quotaUsage, sizes);
  }
}
