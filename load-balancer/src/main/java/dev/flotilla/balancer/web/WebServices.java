package dev.flotilla.balancer.web;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.operator.OperatorServices;
import dev.flotilla.balancer.watch.KeyFeeds;
import dev.flotilla.client.routing.request.KvService;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

/** The services that the HTTP layer uses, which predate the Spring context and outlive it. */
public record WebServices(
    KvService service,
    AdmissionControl admission,
    KeyFeeds feeds,
    OperatorServices operator,
    PrometheusMeterRegistry registry) {}
