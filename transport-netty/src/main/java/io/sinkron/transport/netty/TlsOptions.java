package io.sinkron.transport.netty;

import java.nio.file.Path;
import java.util.Objects;

/**
 * The files of mutual TLS, all in PEM. The authority must have signed the other end's certificate, and the names in it
 * say what its holder may be. In a cluster named {@code orders}:
 *
 * <ul>
 *   <li>The URI name {@code sinkron://orders/client} admits any number of clients, and never a member.
 *   <li>The URI name {@code sinkron://orders/member} admits members of any name, and clients.
 *   <li>The URI name {@code sinkron://orders/service/billing} admits clients that may use only the locks, jobs, queues
 *       and caches whose names begin with {@code billing:}. Beside it, {@code sinkron://orders/use/NAME} allows one more
 *       name, {@code sinkron://orders/send/QUEUE} sending to a queue, and {@code sinkron://orders/subscribe/TOPIC}
 *       binding a queue to a topic. These names are percent-encoded, and a
 *       final {@code *} makes one a prefix. Such a certificate must have no other {@code sinkron://} name, and never
 *       admits a member. A call beyond its rights throws a {@link io.sinkron.BadRequestException} with the field
 *       {@code rights}. Such a client can't use a rate limit or {@code reconfigure} on a queue whose name is longer than
 *       about 495 bytes, and its {@code sendLatest} logs a harmless warning if the key's group has an ordinary message.
 *   <li>Without these, a certificate admits the member that it names, as a DNS subject alternative name or as the
 *       subject's common name. With URI names such as {@code sinkron://orders} it counts in those clusters only.
 * </ul>
 *
 * <p>A certificate is refused if it has a {@code sinkron://} name and also an alternative name that the JDK can't parse,
 * such as a URI with a space.
 *
 * <p>A node checks its own certificate as a peer would. One that names its usages needs {@code digitalSignature} and
 * {@code clientAuth}, and a member's also {@code serverAuth}. A member's certificate must lead to one of the member's own
 * authorities. So must a client's renewed certificate, if its predecessor did.
 *
 * <p>The files are read again within a second of a change, and count for new connections. A node keeps all its former
 * files, and reports {@link io.sinkron.FindingCode#CERTIFICATE_REFUSED}, while the new ones fail that check, are invalid,
 * expired or not yet valid, or have other rights. They may therefore arrive in any order. Keys may be RSA,
 * EC or Ed25519. The JDK's own TLS is used even if {@code netty-tcnative} is on the class path.
 *
 * <p>A node closes a connection within seconds if the other end's authority is removed from its file. A member also
 * closes the connection of a client whose certificate has expired, but never that of another member. A node closes
 * nothing while its own certificate is expired or not signed by one of its authorities.
 *
 * <p>In a URI name, the cluster's name is percent-encoded. You may write {@code =} for each {@code %} there, as in
 * {@code sinkron://eu=2Fprod/member}, because programs in Go refuse a certificate with escapes in a URI's host.
 * Immutable.
 *
 * @param certificate this node's certificate, with the intermediate ones behind it
 * @param key its private key, PKCS#8, PKCS#1 or SEC1, and not encrypted; only the node should be able to read the file
 * @param authority the certificates of the authorities whose signatures count
 */
public record TlsOptions(Path certificate, Path key, Path authority) {
    /**
     * Rejects missing parts.
     *
     * @param certificate this node's certificate, with the intermediate ones behind it
     * @param key its private key, PKCS#8, PKCS#1 or SEC1, and not encrypted
     * @param authority the certificates of the authorities whose signatures count
     */
    public TlsOptions {
        Objects.requireNonNull(certificate, "certificate");
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(authority, "authority");
    }
}
