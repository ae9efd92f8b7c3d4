package io.moorage.api;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.javalin.util.JavalinBindException;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.http.AuditLog;
import io.moorage.api.kubernetes.KubernetesConnection;
import io.moorage.api.kubernetes.KubernetesControlPlane;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.BuildVersion;
import io.moorage.protocol.NodeConnections;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.http.ProxyRules;
import io.moorage.protocol.http.RuledProxySelector;
import io.moorage.protocol.memory.ServerRuntime;
import io.moorage.protocol.tls.TlsIdentity;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.slf4j.LoggerFactory;

/**
 * The program of an API server. One argument: the path of its YAML configuration; none: the environment only.
 *
 * <p>Exit codes: 0 after SIGTERM; 64 invalid arguments or configuration; 69 a port is in use; 70 any other failure to start.
 */
public final class ApiServerMain {
    private static final int EXIT_USAGE = 64;
    private static final int EXIT_PORT = 69;
    private static final int EXIT_SOFTWARE = 70;

    private ApiServerMain() {}

    public static void main(String[] arguments) throws InterruptedException {
        ServerRuntime.configure();
        RuledProxySelector.install(ProxyRules.OF_PROCESS);
        if (arguments.length > 1) {
            System.err.println("usage: api-server [CONFIG.yaml]");
            System.exit(EXIT_USAGE);
        }
        try {
            ApiConfig config = ApiConfig.load(arguments.length == 0 ? null : Path.of(arguments[0]), System.getenv());
            ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME))
                    .setLevel(Level.toLevel(config.log().level()));
            // They log a stack trace at every failed connection to Kubernetes, which ClusterWatch logs in one line.
            quiet("io.fabric8.kubernetes.client.informers.impl.cache.Reflector");
            quiet("io.fabric8.kubernetes.client.dsl.internal.AbstractWatchManager");
            NodeConnections.hideResolverWarnings();
            // Records stack traces for one buffer in a hundred, which only tests need.
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
            org.slf4j.Logger log = LoggerFactory.getLogger(ApiServerMain.class);
            log.info("Moorage API server {}, Java {}: {}", BuildVersion.CURRENT, Runtime.version(), config);
            KubernetesConnection kubernetes = KubernetesConnection.open(config.kubernetes());
            AuditLog.configure(config.audit());
            TlsIdentity identity = config.tls().directory() == null
                    ? null
                    : TlsIdentity.open(Path.of(config.tls().directory()));
            MoorageClient client = new MoorageClient(
                    KubernetesControlPlane.seeds(kubernetes), config.limits().concurrentUploads(), identity);
            client.setClusterKeys(new EncryptionKeyFiles(config::readEncryptionKeys, System::nanoTime));
            ClusterApiServer server = new ClusterApiServer(config, kubernetes, client, identity);
            server.start();
            CountDownLatch stopped = new CountDownLatch(1);
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(
                            () -> {
                                log.info("API server stops");
                                server.close();
                                stopped.countDown();
                            },
                            "stop"));
            log.info("API server listens on port {}", server.port());
            stopped.await();
        } catch (ConfigException e) {
            System.err.println(e.getMessage());
            System.exit(EXIT_USAGE);
        } catch (JavalinBindException e) {
            System.err.println("the API server cannot start: " + e.getMessage());
            System.exit(EXIT_PORT);
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(ApiServerMain.class).error("the API server cannot start", e);
            System.exit(EXIT_SOFTWARE);
        }
    }

    private static void quiet(String logger) {
        ((Logger) LoggerFactory.getLogger(logger)).setLevel(Level.OFF);
    }
}
