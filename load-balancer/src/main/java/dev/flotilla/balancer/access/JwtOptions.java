package dev.flotilla.balancer.access;

import java.net.URI;

/**
 * The trusted issuer of JSON Web Tokens.
 *
 * @param issuer the claim {@code iss} must equal it
 * @param audience the claim {@code aud} must contain it
 * @param keys the issuer's public keys as a JWK set (RFC 7517): a file, or an HTTPS URL
 * @param rolesClaim the claim that names roles; dots select nested claims
 * @param operationsPerSecond the limit of each subject; 0 = none
 */
public record JwtOptions(
    String issuer, String audience, URI keys, String rolesClaim, int operationsPerSecond) {}
