package io.sinkron.pem;

import io.sinkron.CertificateExpiry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.NullMarked;

/** Selects the certificates whose expiry dates an operator needs to watch. */
@NullMarked
public final class Expiries {
    /**
     * A file with more authorities than this is assumed to be a public CA bundle. Only the chain's own issuers in such
     * a bundle are watched, because it always contains some authorities that expire soon.
     */
    private static final int MAX_PRIVATE_AUTHORITIES = 16;

    private Expiries() {}

    /**
     * Returns the validity periods of a certificate chain and of the authority that issued it. Other trusted
     * authorities are included too, because peers may use them. They are left out if they belong to a public bundle, or
     * if they have expired while another one is valid. If an authority has several certificates with the same subject,
     * the one that expires last is used.
     *
     * @param chain the chain, beginning with this node's own certificate; may be empty
     */
    public static List<CertificateExpiry> of(
            String use, List<X509Certificate> chain, List<X509Certificate> trusted, Instant now) {
        Map<X500Principal, X509Certificate> authorities = new LinkedHashMap<>();
        chain.stream().skip(1).forEach(issuer -> keepLater(authorities, issuer));
        boolean hasValid = trusted.stream().anyMatch(authority -> !now.isAfter(end(authority)));
        for (X509Certificate authority : trusted) {
            boolean isIssuer = chain.stream()
                    .anyMatch(issued -> issued.getIssuerX500Principal().equals(authority.getSubjectX500Principal()));
            boolean mayBeUsed = trusted.size() <= MAX_PRIVATE_AUTHORITIES && !(hasValid && now.isAfter(end(authority)));
            // A self-signed certificate is its own authority, and must not be listed twice.
            if ((isIssuer || mayBeUsed) && chain.indexOf(authority) != 0) {
                keepLater(authorities, authority);
            }
        }
        List<CertificateExpiry> ends = new ArrayList<>();
        chain.stream().limit(1).forEach(own -> ends.add(expiry(use, false, own)));
        authorities.values().forEach(authority -> ends.add(expiry(use, true, authority)));
        return List.copyOf(ends);
    }

    private static void keepLater(Map<X500Principal, X509Certificate> authorities, X509Certificate authority) {
        authorities.merge(
                authority.getSubjectX500Principal(),
                authority,
                (first, second) -> end(first).isBefore(end(second)) ? second : first);
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    private static CertificateExpiry expiry(String use, boolean isAuthority, X509Certificate certificate) {
        return new CertificateExpiry(
                use,
                isAuthority,
                certificate.getSubjectX500Principal().getName(),
                end(certificate),
                certificate.getNotBefore().toInstant());
    }
}
