/** A transactional outbox for JDBC: see {@link io.sinkron.outbox.Outbox}. */
@NullMarked
package io.sinkron.outbox;

import org.jspecify.annotations.NullMarked;
