package io.sinkron.spring;

import io.sinkron.BadRequestException;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.common.Rights;
import org.jspecify.annotations.NullMarked;

/** The binding of a listener's queue to its {@linkplain QueueListener#topic topic}. */
@NullMarked
record TopicBinding(Sinkron node, String topic, String queue) {
    void bind(SinkronProperties properties) {
        Rights.ifAny(node.rights())
                .flatMap(rights -> rights.denyBinding(topic, queue))
                .ifPresent(reason -> {
                    throw new BadRequestException(new Refusal.BadRequest(Rights.FIELD, reason));
                });
        String purpose = "bind the queue '" + queue + "' to the topic '" + topic + "'";
        new StartupCall(purpose, () -> node.queues().bind(topic, queue)).run(node, properties);
    }
}
