package lockservice;

import java.text.MessageFormat;
import java.util.ResourceBundle;
import org.jetbrains.annotations.Nullable;

/**
 * Writes to standard error once the JVM has switched its logging off.
 *
 * <p>{@code java.util.logging} removes all handlers in a shutdown hook of its own, which runs concurrently with the application's hooks.
 * That would silently drop the warnings of a client that is closed in a hook. Other backends, and the log managers of servers such as
 * Tomcat, decide for themselves when they stop.
 */
final class ShutdownSafeLogger implements System.Logger {
    private final System.Logger backend;
    private final boolean stopsAtShutdown;

    ShutdownSafeLogger(System.Logger backend) {
        this.backend = backend;
        boolean isJavaLogging = "java.logging".equals(backend.getClass().getModule().getName());
        stopsAtShutdown = isJavaLogging && System.getProperty("java.util.logging.manager") == null;
    }

    @Override
    public String getName() {
        return backend.getName();
    }

    @Override
    public boolean isLoggable(Level level) {
        return backend.isLoggable(level);
    }

    @Override
    public void log(Level level, @Nullable ResourceBundle bundle, String message, @Nullable Throwable thrown) {
        if (!hasBackendStopped()) {
            backend.log(level, bundle, message, thrown);
        } else if (isLoggable(level)) {
            System.err.println(getName() + " " + level + ": " + message);
            if (thrown != null) {
                thrown.printStackTrace();
            }
        }
    }

    @Override
    public void log(Level level, @Nullable ResourceBundle bundle, String format, Object @Nullable ... arguments) {
        String message = arguments == null || arguments.length == 0 ? format : MessageFormat.format(format, arguments);
        log(level, bundle, message, (Throwable) null);
    }

    private boolean hasBackendStopped() {
        return stopsAtShutdown && isShuttingDown();
    }

    /** The JVM has no query for this, but rejects any change to its hooks during a shutdown. A running thread is not a registered hook. */
    private static boolean isShuttingDown() {
        try {
            Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
            return false;
        } catch (IllegalStateException e) {
            return true;
        }
    }
}
