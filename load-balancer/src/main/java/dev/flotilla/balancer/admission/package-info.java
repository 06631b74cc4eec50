/**
 * Admission control. Every operation of every protocol, including each operation of a batch, is
 * checked here for permissions and sizes. The protocol packages only translate.
 *
 * <p>Beyond a guaranteed number, a request in flight costs memory, so the limits of the {@link
 * dev.flotilla.memory.MemoryPool} bound the requests, in total and of each user or anonymous
 * address. The first {@link dev.flotilla.balancer.admission.AdmissionControl#SMALL_BYTES} of a
 * request or response never wait. Anything larger waits for its memory, and keeps that until the
 * response is written.
 */
@NullMarked
package dev.flotilla.balancer.admission;

import org.jspecify.annotations.NullMarked;
