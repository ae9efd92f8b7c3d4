package io.moorage.api.http;

import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.ServerEngines;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.testkit.TestCertificates;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import javax.net.ssl.SSLSocketFactory;

/** The same downloads over HTTPS, where each write passes a second pooled buffer. */
class EntryDownloadOverTlsTest extends EntryDownloadTest {
    private SSLSocketFactory clients;

    @Override
    ServerEngines tls(Path directory) throws Exception {
        TestCertificates authority = new TestCertificates();
        clients = CaCertificates.context(authority.pem()).getSocketFactory();
        TlsIdentity identity = TlsIdentity.open(authority.issue(directory, PeerRole.API));
        open.add(identity);
        return new ServerEngines(identity, null);
    }

    @Override
    Socket layered(Socket connected) throws IOException {
        return clients.createSocket(connected, "localhost", connected.getPort(), true);
    }
}
