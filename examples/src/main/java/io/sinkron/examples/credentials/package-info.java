/** Creates and renews the certificates and the first token of a cluster. */
@NullMarked
package io.sinkron.examples.credentials;

import org.jspecify.annotations.NullMarked;
