package dev.flotilla.server.node;

import dev.flotilla.common.tls.Credentials;
import dev.flotilla.server.config.ClusterConfig;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;

/** Gauges for insecure mode and certificate expiry. The credentials are null without TLS. */
record SecurityMeters(ClusterConfig config, @Nullable Credentials credentials)
    implements MeterBinder {
  @Override
  public void bindTo(MeterRegistry registry) {
    double insecure = config.isInsecure() ? 1 : 0;
    Gauge.builder("flotilla_insecure", () -> insecure)
        .description("Whether the process serves unauthenticated callers, because of --insecure.")
        .register(registry);
    Credentials tls = credentials;
    if (tls != null) {
      Gauge.builder(
              "flotilla_certificate_expiry_timestamp_seconds", () -> tls.expires().getEpochSecond())
          .description("When the process's certificate expires, in seconds since 1970.")
          .register(registry);
      Gauge.builder(
              "flotilla_authority_expiry_timestamp_seconds",
              () -> tls.authoritiesExpire().getEpochSecond())
          .description(
              "When the last of the trusted certificate authorities expires, in seconds since"
                  + " 1970.")
          .register(registry);
    }
  }
}
