package dev.flotilla.balancer.view;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.quota.QuotaStatus;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The quotas as one user may see them. A prefix is a part of key names, so of other users' quotas a
 * reader learns only that one needs attention.
 *
 * @param hidden the other users' quotas, without their prefixes; their sizes must not be shown
 */
public record VisibleQuotas(List<QuotaStatus> shown, List<QuotaStatus> hidden) {
  public static VisibleQuotas of(List<QuotaStatus> quotas, Permissions reader) {
    Map<Boolean, List<QuotaStatus>> isOwn =
        quotas.stream()
            .collect(
                Collectors.partitioningBy(quota ->
                    reader.maySeeQuota(
                        KeyInterval.ofPrefix(ByteString.copyFromUtf8(quota.prefix())))));
    return new VisibleQuotas(
        isOwn.getOrDefault(true, List.of()),
        isOwn.getOrDefault(false, List.of()).stream().map(QuotaStatus::withHiddenPrefix).toList());
  }

  /** Returns the view whose findings the reader may see. */
  public ClusterView forDiagnosis(ClusterView view) {
    return view.withQuotas(Stream.concat(shown.stream(), hidden.stream()).toList());
  }
}
