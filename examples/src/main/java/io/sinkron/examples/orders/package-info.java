/** A whole service without a framework, which the manual's page on production explains. The server doesn't use it. */
@NullMarked
package io.sinkron.examples.orders;

import org.jspecify.annotations.NullMarked;
