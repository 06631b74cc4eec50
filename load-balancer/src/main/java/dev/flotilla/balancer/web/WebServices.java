package dev.flotilla.balancer.web;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.operator.OperatorServices;
import dev.flotilla.balancer.watch.KeyFeeds;
import dev.flotilla.client.routing.request.KvService;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

/**
 * The balancer's services that the HTTP layer uses. These are created before the Spring context and
 * outlive it.
 *
 * @param service routes key-value requests to the groups
 * @param feeds the change feeds that serve watches
 * @param operator the services of the administrative endpoints
 */
public record WebServices(
    KvService service,
    AdmissionControl admission,
    KeyFeeds feeds,
    OperatorServices operator,
    PrometheusMeterRegistry registry) {}
