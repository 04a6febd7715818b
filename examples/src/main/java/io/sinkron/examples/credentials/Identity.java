package io.sinkron.examples.credentials;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Whom a certificate is issued to.
 *
 * @param subject the distinguished name
 * @param names the subject alternative names as keytool takes them, such as {@code dns:localhost}
 */
record Identity(String subject, List<String> names) {
    /** Keytool's words for the types of names in RFC 5280, section 4.2.1.6. */
    private static final Map<Integer, String> TYPES = Map.of(2, "dns:", 6, "uri:", 7, "ip:");

    /** Returns an identity without alternative names. Its common name has spaces, so it matches no host or member. */
    static Identity named(String name) {
        return new Identity("CN=Sinkron " + name, List.of());
    }

    /** Returns the identity in a certificate, so that its successor admits the same holder. */
    static Identity of(X509Certificate certificate) throws CertificateParsingException {
        List<String> names =
                Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.<List<?>>of()).stream()
                        .filter(name -> TYPES.containsKey(name.get(0)))
                        .map(name -> TYPES.get(name.get(0)) + name.get(1))
                        .toList();
        return new Identity(certificate.getSubjectX500Principal().getName(), names);
    }

    Identity withUris(List<String> uris) {
        return with(uris.stream().map(uri -> "uri:" + uri));
    }

    Identity withHosts(List<String> hosts) {
        return with(hosts.stream().map(host -> (host.matches("[\\d.]+|.*:.*") ? "ip:" : "dns:") + host));
    }

    private Identity with(Stream<String> more) {
        return new Identity(
                subject, Stream.concat(names.stream(), more).distinct().toList());
    }

    /** Returns the clusters that the {@code sinkron://} names mention, percent-encoded. */
    List<String> clusters() {
        return names.stream()
                .filter(name -> name.startsWith("uri:sinkron://"))
                .map(name -> name.split("/", -1)[2])
                .toList();
    }
}
