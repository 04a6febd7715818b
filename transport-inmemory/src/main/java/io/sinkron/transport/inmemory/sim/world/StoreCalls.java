package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.Answer;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.node.Input;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.StoreAnswer;
import io.sinkron.node.StoreRequest;
import java.util.function.Consumer;

/** The calls of one incarnation of a node to the external store, and their answers. */
final class StoreCalls {
    private final SimulatedStore.Connection connection;
    private final Consumer<Input> mailbox;

    /** @param mailbox takes the store's answers; drops them once the node is another one */
    StoreCalls(SimulatedStore.Connection connection, Consumer<Input> mailbox) {
        this.connection = connection;
        this.mailbox = mailbox;
    }

    void call(NodeEffect.CallStore call) {
        Consumer<Answer> reply = answer -> mailbox.accept(new Input.Stored(call, answer));
        SimulatedStore.Failed failed = (maybe, reason) -> reply.accept(new StoreAnswer.Failed(maybe, reason));
        if (call.request() instanceof StoreRequest.Queue of) {
            connection.featureLevel(of.level());
            connection.queue(
                    of.queue(),
                    of.epoch(),
                    of.operations(),
                    answers -> reply.accept(new QueueReply.Executed(answers)),
                    failed);
        } else if (call.request() instanceof StoreRequest.QueueNames) {
            connection.names(names -> reply.accept(new StoreAnswer.Names(names)), failed);
        } else if (call.request() instanceof StoreRequest.QueueSizes of) {
            connection.count(of.after(), of.limit(), queues -> reply.accept(new QueueReply.QueueList(queues)), failed);
        } else if (call.request() instanceof StoreRequest.MemoryKeys of) {
            connection.keys(of.cursor(), of.limit(), page -> reply.accept(new CacheAnswer.Listed(page)), failed);
        } else if (call.request() instanceof StoreRequest.Upkeep of) {
            connection.upkeep(of.step(), reply::accept, failed);
        } else if (call.request() instanceof StoreRequest.Memory of) {
            connection.memory(
                    of, answers -> reply.accept(new StoreAnswer.FromServer(connection.server(), answers)), failed);
        } else {
            throw new IllegalArgumentException("no rule for " + call);
        }
    }
}
