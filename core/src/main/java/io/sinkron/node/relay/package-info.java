/** The member's side of the client protocol: manages client connections, and relays the clients' commands and calls. */
package io.sinkron.node.relay;
