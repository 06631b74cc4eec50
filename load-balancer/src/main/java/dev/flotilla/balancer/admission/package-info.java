/**
 * Admission control. Every operation of every protocol, including each operation of a batch, is
 * checked here for permissions and sizes. The protocol packages only translate.
 *
 * <p>A request is counted against two limits, each with a quota per user or anonymous address: the
 * {@link dev.flotilla.balancer.admission.RequestBudget} of requests in flight, and memory.
 *
 * <p>Memory is limited in two ways. Small requests and values, up to {@link
 * dev.flotilla.balancer.admission.AdmissionControl#SMALL_BYTES}, are only counted, or {@linkplain
 * dev.flotilla.balancer.admission.RequestKind#CHARGED charged} once they are many. Anything larger
 * first reserves bytes in the {@link dev.flotilla.memory.MemoryPool}, and keeps them until the
 * response is written. Large and small requests therefore never wait for each other.
 */
@NullMarked
package dev.flotilla.balancer.admission;

import org.jspecify.annotations.NullMarked;
