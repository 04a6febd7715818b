/** Rate limits of Bucket4j for a whole cluster: see {@link io.sinkron.bucket4j.SinkronProxyManager}. */
@NullMarked
package io.sinkron.bucket4j;

import org.jspecify.annotations.NullMarked;
