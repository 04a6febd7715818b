package io.sinkron.transport.inmemory.sim;

import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.machine.cache.CacheMessage;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.world.Marks;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;

/** Fails a run on a finding of a node's own auditor: either the cache isn't coherent, or the auditor raised a false alarm. */
final class AuditFindings implements WorldObserver {
    private final Marks marks;

    AuditFindings(Marks marks) {
        this.marks = marks;
    }

    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        if (message instanceof CacheMessage.AuditReply) {
            marks.reached("audit answered");
        }
    }

    @Override
    public void published(NodeId node, NodeEvent event) {
        if (event instanceof NodeEvent.LineIncoherent incoherent) {
            throw new Violation("audit", node + " has found " + incoherent.finding());
        }
    }
}
