import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.nodes.PersistentTtlNode;
import org.apache.curator.retry.RetryForever;

/**
 * Uses Curator's recipes from two clients. The program prints "ready" and keeps both clients competing for a mutex
 * until it reads a line on standard input. Meanwhile, the test kills the server that is first in the argument.
 */
public class CuratorRecipes {
    private static final int SESSION_TIMEOUT_MS = 40_000;
    private static final int TTL_MS = 10_000;
    private static final int RETRY_MS = 100;
    private static final int ROUNDS = 20;

    private static final AtomicBoolean isMutexHeld = new AtomicBoolean();
    private static final AtomicLong increments = new AtomicLong();
    private static volatile long incrementLimit = Long.MAX_VALUE;

    public static void main(String[] arguments) {
        // Curator's threads would keep the program running.
        try {
            run(arguments[0]);
            System.exit(0);
        } catch (Throwable failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }

    private static void run(String servers) throws Exception {
        var holder = connectToFirstServer(servers);
        var rival = connect(servers);

        new InterProcessSemaphoreV2(holder, "/semaphore", 1).acquire();
        new InterProcessReadWriteLock(holder, "/document").readLock().acquire();
        var holderLatch = new LeaderLatch(holder, "/election", "holder");
        holderLatch.start();
        holderLatch.await();
        var cache = CuratorCache.build(holder, "/settings");
        cache.start();
        rival.create().creatingParentsIfNeeded().forPath("/settings/before/failover");
        waitUntil("the cache is loaded", () -> cache.get("/settings/before/failover").isPresent());

        countDuringFailover(holder, rival);

        rival.create().creatingParentsIfNeeded().forPath("/settings/after/failover");
        waitUntil("the cache is updated", () -> cache.get("/settings/after/failover").isPresent());
        cache.close();

        var semaphore = new InterProcessSemaphoreV2(rival, "/semaphore", 1);
        var writeLock = new InterProcessReadWriteLock(rival, "/document").writeLock();
        check("the semaphore is still held", semaphore.acquire(RETRY_MS, MILLISECONDS) == null);
        check("the read lock is still held", !writeLock.acquire(RETRY_MS, MILLISECONDS));

        holderLatch.await();
        var rivalLatch = new LeaderLatch(rival, "/election", "rival");
        rivalLatch.start();
        waitUntil("both clients are candidates", () -> rivalLatch.getParticipants().size() == 2);
        check("the holder leads", rivalLatch.getLeader().getId().equals("holder") && !rivalLatch.hasLeadership());

        try (var node = new PersistentTtlNode(holder, "/service", TTL_MS, new byte[0])) {
            node.start();
            waitUntil("the TTL node exists", () -> rival.checkExists().forPath("/service/touch") != null);
        }

        holder.close();
        waitUntil("the rival leads", rivalLatch::hasLeadership);
        semaphore.acquire();
        writeLock.acquire();
        waitUntil("the TTL node and its container expire", () -> rival.checkExists().forPath("/service") == null);
    }

    private static void countDuringFailover(CuratorFramework first, CuratorFramework second) throws Exception {
        var threads = Executors.newCachedThreadPool();
        var firstResult = threads.submit(() -> countUnderMutex(first));
        var secondResult = threads.submit(() -> countUnderMutex(second));
        waitUntil("the clients count", () -> increments.get() >= ROUNDS || firstResult.isDone());
        System.out.println("ready");
        System.in.read();
        incrementLimit = increments.get() + ROUNDS;
        firstResult.get();
        secondResult.get();
    }

    private static Void countUnderMutex(CuratorFramework client) throws Exception {
        var mutex = new InterProcessMutex(client, "/mutex");
        var counter = new DistributedAtomicLong(client, "/counter", new RetryForever(RETRY_MS));
        while (increments.get() < incrementLimit) {
            mutex.acquire();
            try {
                check("the mutex has one holder", !isMutexHeld.getAndSet(true));
                long value = counter.get().postValue();
                check("the counter shows every increment", value == increments.getAndIncrement());
                // increment() could count twice if a reply is lost. Setting the value is safe to retry.
                counter.trySet(value + 1);
                isMutexHeld.set(false);
            } finally {
                mutex.release();
            }
        }
        return null;
    }

    /** Returns a client that knows all servers and is connected to the first. A client picks its server at random. */
    private static CuratorFramework connectToFirstServer(String servers) throws Exception {
        var firstServer = servers.split(",")[0];
        while (true) {
            var client = connect(servers);
            if (client.getZookeeperClient().getZooKeeper().toString().contains("/" + firstServer + " ")) {
                return client;
            }
            client.close();
        }
    }

    private static CuratorFramework connect(String servers) throws InterruptedException {
        var retry = new RetryForever(RETRY_MS);
        var client = CuratorFrameworkFactory.newClient(servers, SESSION_TIMEOUT_MS, SESSION_TIMEOUT_MS, retry);
        client.start();
        client.blockUntilConnected();
        return client;
    }

    private static void check(String description, boolean condition) {
        if (!condition) {
            throw new AssertionError("Expected that " + description + ".");
        }
    }

    /** Polls without a timeout. If the program hangs, the test stops it and shows its last lines. */
    private static void waitUntil(String description, Callable<Boolean> condition) throws Exception {
        System.out.println("Waiting until " + description + ".");
        while (!condition.call()) {
            Thread.sleep(RETRY_MS);
        }
    }
}
