/**
 * S3 object storage (with the AWS SDK) and client-side encryption (with Tink) for backups.
 * Internal: may change at any time.
 *
 * <p>The endpoint is {@code AWS_ENDPOINT_URL_S3}, or else {@code AWS_ENDPOINT_URL}. Without an
 * access key, a pod's web identity token is sent to {@code AWS_ENDPOINT_URL_STS} if that is set,
 * otherwise to the configured endpoint, otherwise to AWS. {@code AWS_CA_BUNDLE} replaces the public
 * certificate authorities. The cloud's metadata service is queried only with {@code
 * --s3-credentials}. A failing call is retried for five minutes.
 */
@NullMarked
package dev.flotilla.backup.plugins;

import org.jspecify.annotations.NullMarked;
