package io.sinkron.outbox;

class H2OutboxTest extends OutboxContract {
    H2OutboxTest() {
        super(Dialect.H2);
    }
}
