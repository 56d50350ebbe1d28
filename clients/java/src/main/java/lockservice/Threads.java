package lockservice;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.PrintWriter;
import java.io.Writer;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.annotations.Nullable;

/**
 * The client's daemon threads. The pool is unbounded and shared with nothing, so neither the application's executors nor a listener that
 * blocks can delay a renewal or the notification of a lost lease. Idle threads end by themselves.
 *
 * <p>Every task runs with the context class loader of the thread that started it. Under a launcher such as Spring Boot's, only that loader
 * sees the application's classes.
 */
final class Threads {
    static final System.Logger LOG = new ShutdownSafeLogger(System.getLogger("lockservice"));

    private static final AtomicInteger NUMBERS = new AtomicInteger();

    /** Null in a Java version without virtual threads. */
    private static final @Nullable Method IS_VIRTUAL = findIsVirtual();

    static final ExecutorService POOL = new Pool();

    /**
     * Runs the short internal tasks of {@code HttpClient}. With an unbounded pool, its only selector thread would start a thread for each
     * event of a burst. On a busy machine it then falls seconds behind, so that connects time out and renewals are late.
     */
    static final ThreadPoolExecutor HTTP_EVENTS = boundedPool(Math.max(8, Runtime.getRuntime().availableProcessors()));

    private Threads() {}

    interface Blocking<T> {
        T call() throws InterruptedException;
    }

    private static final class Pool extends ThreadPoolExecutor {
        Pool() {
            super(0, Integer.MAX_VALUE, 10, SECONDS, new SynchronousQueue<>());
            setThreadFactory(task -> daemon(String.valueOf(NUMBERS.incrementAndGet()), task));
        }

        /**
         * The monitor excludes no other thread, but pins a virtual thread. Adding a thread takes the pool's lock. If a virtual thread gave
         * up its carrier in that lock's queue, and pinned callers then took all carriers, the threads behind it would wait forever.
         */
        @Override
        public void execute(Runnable task) {
            Runnable withLoader = withContextClassLoader(task);
            synchronized (withLoader) {
                super.execute(withLoader);
            }
        }
    }

    /** Creates a thread for work that belongs to no caller. Tracing agents pass the caller's span on to the tasks of a pool. */
    static Thread daemon(String name, Runnable task) {
        // The thread outlives the request that happened to start it, so it must not inherit that request's thread-local values.
        Thread thread = new Thread(null, task, "lockservice-" + name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        return thread;
    }

    /** Makes a task run with the calling thread's context class loader, in whichever thread it runs later. */
    static Runnable withContextClassLoader(Runnable task) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        return () -> {
            Thread thread = Thread.currentThread();
            ClassLoader previous = thread.getContextClassLoader();
            thread.setContextClassLoader(loader);
            try {
                task.run();
            } finally {
                thread.setContextClassLoader(previous);
            }
        };
    }

    /** Whether the calling thread is a virtual thread. */
    static boolean isVirtual() {
        try {
            return IS_VIRTUAL != null && (boolean) IS_VIRTUAL.invoke(Thread.currentThread());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Logs an unexpected failure of a background task that continues. It never throws, even if the heap is full or the logger is broken.
     * It takes no message, because the first use of a string literal allocates memory in the caller.
     */
    static void survive(Throwable failure) {
        try {
            LOG.log(Level.ERROR, "A background task of the client failed, and continues.", failure);
        } catch (Throwable e) {
            // There is no other way to report it.
        }
    }

    /** Replaces an application's exception that throws when it is printed, so that it can be logged and reported. */
    static Throwable printable(Throwable failure) {
        try {
            failure.printStackTrace(new PrintWriter(Writer.nullWriter()));
            return failure;
        } catch (Throwable e) {
            return new IllegalStateException("A " + failure.getClass().getName() + " was thrown, which cannot be printed.");
        }
    }

    /** Completes a blocking call regardless of interrupts, and preserves the calling thread's interrupt status. */
    static <T> T uninterruptibly(Blocking<T> call) {
        DelegatedCall<T> delegated = new DelegatedCall<>(call);
        delegated.start();
        return delegated.awaitUninterruptibly();
    }

    private static ThreadPoolExecutor boundedPool(int size) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(size, size, 10, SECONDS, new LinkedBlockingQueue<>(), task -> daemon("io", task));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static @Nullable Method findIsVirtual() {
        try {
            return Thread.class.getMethod("isVirtual");
        } catch (NoSuchMethodException e) {
            return null;
        }
    }
}
