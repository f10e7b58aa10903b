import java.io.FileInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.HexFormat;

/** Prints the subject of each certificate as ZooKeeper spells it: a line of UTF-8 in hexadecimal digits. */
public final class SpellSubjects {
    public static void main(String[] files) throws Exception {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        for (String file : files) {
            X509Certificate certificate = (X509Certificate) factory.generateCertificate(new FileInputStream(file));
            String name = certificate.getSubjectX500Principal().getName();
            System.out.println(HexFormat.of().formatHex(name.getBytes(StandardCharsets.UTF_8)));
        }
    }
}
