package dev.flotilla.balancer.access;

import java.net.URI;

/**
 * The settings for the trusted issuer of JSON Web Tokens.
 *
 * @param issuer the required value of the {@code iss} claim
 * @param audience the value that the {@code aud} claim must contain
 * @param keys the file or HTTPS URL of the issuer's public keys, as a JWK set (RFC 7517)
 * @param rolesClaim the claim that names roles; dots select nested claims
 * @param operationsPerSecond the rate limit of each subject, or 0 for no limit
 */
public record JwtOptions(
    String issuer, String audience, URI keys, String rolesClaim, int operationsPerSecond) {}
