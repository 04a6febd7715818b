package io.sinkron.machine.client;

import io.sinkron.NodeId;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.Rights;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Creates and parses the ids of clients. An id consists of a readable name, a dot, and 64 random bits in hexadecimal. A
 * client gets a new id at each start, so clients may share a name, and none can be mistaken for a member.
 *
 * <p>If a client's rights restrict it to one service, its id also names that service, as in
 * {@code pod._billing.0123456789abcdef}. The member verifies this part, because an id gives access to that client's
 * connection, lock grants and remembered answers.
 */
@NullMarked
public final class ClientIds {
    /**
     * The incarnation of every client. A member's incarnation grows with each restart, but a client gets a new id
     * instead.
     */
    public static final long INCARNATION = 1;

    /** The maximum length of the name in an id, which leaves room for the dot and the 16 hexadecimal digits. */
    public static final int MAX_NAME_LENGTH = NodeId.MAX_LENGTH - 17;

    private static final Pattern FORM = Pattern.compile(".+[.][0-9a-f]{16}");
    private static final Pattern OF_SERVICE = Pattern.compile(".*[.]_(" + Rights.SERVICE_FORM + ")[.][0-9a-f]{16}");

    private ClientIds() {}

    /**
     * Returns a new id. A name that is too long is cut at the front, because the names of Kubernetes pods differ at the
     * end.
     */
    public static NodeId of(NodeId name, long random) {
        return of(name.value(), random);
    }

    /** Returns a new id for a client that is limited to a service. */
    public static NodeId ofService(NodeId name, String service, long random) {
        return of(name.value() + "._" + service, random);
    }

    private static NodeId of(String name, long random) {
        String end = name.substring(Math.max(0, name.length() - MAX_NAME_LENGTH));
        return NodeId.of(end + "." + HexFormat.of().toHexDigits(random));
    }

    /** Returns the {@link Rights#prefix} of the service that an id names; empty if it names none. */
    public static String servicePrefix(NodeId id) {
        Matcher parts = OF_SERVICE.matcher(id.value());
        return parts.matches() ? parts.group(1) + ":" : "";
    }

    /** Whether an id has the form of a client id: a name, a dot, and 16 lowercase hexadecimal digits. */
    public static boolean isValid(NodeId id) {
        return FORM.matcher(id.value()).matches();
    }

    /** Returns the id of a client's command. */
    public static CommandId command(NodeId client, long sequence) {
        return new CommandId(client, INCARNATION, sequence);
    }
}
