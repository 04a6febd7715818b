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

/** Selects the certificates whose ends matter to an operator. */
@NullMarked
public final class Expiries {
    /** A file with more authorities is a public bundle, in which some always end soon. */
    private static final int MAX_PRIVATE_AUTHORITIES = 16;

    private Expiries() {}

    /**
     * Returns the ends of a chain and of the authority that has issued it. The other trusted authorities count too,
     * since peers may use them, unless they are part of a public bundle, or have expired beside a valid one. Of an authority that was
     * renewed under its name, the later certificate counts.
     *
     * @param chain begins with the owner's certificate; may be empty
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
            // A certificate that has signed itself is its own authority.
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
