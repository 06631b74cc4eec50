/**
 * Role-based access control (RBAC) and authentication: users, roles and permissions, as data and
 * pure functions. The protocol packages identify the caller, and admission control ({@link
 * dev.flotilla.balancer.admission.AdmissionControl}) checks each operation.
 *
 * <p>{@link dev.flotilla.balancer.access.AccessRules} are immutable. Every check uses the newest
 * instance, so a change also applies to open connections and watches.
 */
@NullMarked
package dev.flotilla.balancer.access;

import org.jspecify.annotations.NullMarked;
