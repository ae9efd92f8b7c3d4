package io.moorage.cli;

import io.moorage.cli.serve.ImageDirectory;
import io.moorage.cli.serve.MinioCommandLine;
import io.moorage.cli.serve.ServedCluster;
import io.moorage.cli.session.Session;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The entry point of the container image. Its arguments are a main class of Moorage and the arguments of that, as pods have them; or those
 * of the {@code moorage} command, such as {@code serve /data}. Without any, it serves; a pod without a secret key runs the operator.
 */
@NullMarked
public final class ImageCommand {
    private static final String OPERATOR = "io.moorage.operator.OperatorMain";

    private ImageCommand() {}

    public static void main(String[] given) throws Throwable {
        String[] arguments = complete(List.of(given), System.getenv()).toArray(String[]::new);
        if (arguments[0].startsWith("io.moorage.")) {
            MethodHandles.publicLookup()
                    .findStatic(Class.forName(arguments[0]), "main", MethodType.methodType(void.class, String[].class))
                    .invokeExact(Arrays.copyOfRange(arguments, 1, arguments.length));
            return;
        }
        System.setProperty(ServedCluster.IN_IMAGE, "true");
        System.setProperty(Session.DEFAULT_DATA, ImageDirectory.find().toString());
        System.getProperties().putIfAbsent("logback.configurationFile", "moorage-cli-logback.xml");
        MoorageCommand.main(arguments);
    }

    /** Returns the arguments to run, at least one. */
    static List<String> complete(List<String> given, Map<String, String> environment) {
        if (given.size() > 1 && given.get(0).equals("minio")) {
            // MinIO's image accepts the name of its program before the command.
            return complete(given.subList(1, given.size()), environment);
        }
        int server = given.indexOf("server");
        if (server > 0 && given.get(0).matches("--(quiet|anonymous|certs-dir.*)")) {
            // MinIO also takes these options before the command.
            return Stream.of(List.of("server"), given.subList(0, server), given.subList(server + 1, given.size()))
                    .flatMap(List::stream)
                    .toList();
        }
        if (!given.isEmpty()) {
            return given;
        }
        // Bitnami's image of MinIO needs no command.
        if (MinioCommandLine.isMeantBy(environment)) {
            return List.of("server");
        }
        // The kubelet sets this variable in every container, also in the services of CI jobs. No operator has a secret
        // key.
        boolean hasKey =
                environment.containsKey("MOORAGE_SECRET_KEY") || environment.containsKey("MOORAGE_SECRET_KEY_FILE");
        return List.of(environment.containsKey("KUBERNETES_SERVICE_HOST") && !hasKey ? OPERATOR : "serve");
    }
}
