/**
 * A complete example service that uses no framework, explained in {@code docs/production.md}. The server doesn't use
 * it.
 */
@NullMarked
package io.sinkron.examples.orders;

import org.jspecify.annotations.NullMarked;
