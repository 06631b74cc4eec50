/**
 * S3 by Amazon's SDK and encryption by Tink. Internal: may change at any time.
 *
 * <p>The endpoint is {@code AWS_ENDPOINT_URL_S3}, or else {@code AWS_ENDPOINT_URL}. Without an
 * access key, a pod's web identity token goes to {@code AWS_ENDPOINT_URL_STS}, else to that
 * endpoint, else to Amazon. {@code AWS_CA_BUNDLE} replaces the public authorities. The cloud's
 * metadata service is asked only with {@code --s3-credentials}. A failing call is repeated for five
 * minutes.
 */
@NullMarked
package dev.flotilla.backup.plugins;

import org.jspecify.annotations.NullMarked;
