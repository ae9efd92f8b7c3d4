package io.moorage.mount.linux;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Names the numbers of the kernel's interfaces in logs and metrics. */
@NullMarked
public final class ConstantNames {
    private ConstantNames() {}

    /** Returns the names of the static int fields of a class, by their values. */
    public static Map<Integer, String> of(Class<?> constants) {
        Map<Integer, String> names = new HashMap<>();
        for (Field field : constants.getDeclaredFields()) {
            if (Modifier.isStatic(field.getModifiers()) && field.getType() == int.class) {
                try {
                    field.setAccessible(true);
                    names.put(field.getInt(null), field.getName());
                } catch (IllegalAccessException e) {
                    throw new IllegalStateException(e);
                }
            }
        }
        return Map.copyOf(names);
    }
}
