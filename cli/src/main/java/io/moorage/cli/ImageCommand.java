package io.moorage.cli;

import io.moorage.cli.serve.ServedCluster;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * The entry point of the container image. Its arguments are a main class of Moorage and the arguments of that, as pods have them; or those
 * of the {@code moorage} command, such as {@code serve /data}.
 */
@NullMarked
public final class ImageCommand {
    private ImageCommand() {}

    public static void main(String[] arguments) throws Throwable {
        if (arguments.length > 0 && arguments[0].startsWith("io.moorage.")) {
            MethodHandles.publicLookup()
                    .findStatic(Class.forName(arguments[0]), "main", MethodType.methodType(void.class, String[].class))
                    .invokeExact(Arrays.copyOfRange(arguments, 1, arguments.length));
            return;
        }
        System.setProperty(ServedCluster.IN_IMAGE, "true");
        System.setProperty(Session.DEFAULT_DATA, "/data");
        System.getProperties().putIfAbsent("logback.configurationFile", "moorage-cli-logback.xml");
        MoorageCommand.main(arguments);
    }
}
