/**
 * Tests clusters secured with certificates and tokens, including the requests that they must
 * reject.
 */
@NullMarked
package dev.flotilla.system.security;

import org.jspecify.annotations.NullMarked;
