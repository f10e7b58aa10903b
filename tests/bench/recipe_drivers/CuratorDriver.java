import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.curator.retry.RetryNTimes;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.ServiceType;
import org.apache.curator.x.discovery.details.ServiceCacheListener;

/** The same as simple.cpp, with Curator. An object is one worker. workers.hpp has the rules and the constants. */
record CuratorDriver(CuratorFramework client, int number, int nodes, CyclicBarrier all) {
    private static final String PATH = "/bench", CACHED_PATH = PATH + "/0", SERVICE = "web";
    private static final int SESSION_MS = 600_000, GIVE_UP_MS = 1, SESSIONS_MAX = 100, LEASES = 5, WRITER_EVERY = 5,
            PRIORITIES = 10, LOOKUPS_AT_ONCE = 1000;
    private static final Scanner input = new Scanner(System.in);
    private static final AtomicLong serial = new AtomicLong();
    private static long done, wanted;

    public static void main(String[] words) throws Exception {
        var all = new CyclicBarrier(Integer.parseInt(words[2]));
        var sessions = new CuratorFramework[Math.min(all.getParties(), SESSIONS_MAX)];
        for (int i = 0; i < sessions.length; ++i) {
            sessions[i] = CuratorFrameworkFactory.newClient(words[0], SESSION_MS, SESSION_MS, new RetryNTimes(0, 0));
            sessions[i].start();
        }
        for (int i = 0; i < all.getParties(); ++i) {
            var worker = new CuratorDriver(sessions[i % sessions.length], i, Integer.parseInt(words[3]), all);
            new Thread(() -> worker.run(words[1])).start();
        }
    }

    private static synchronized void count(long operations) {
        done += operations;
        if (done < wanted) return;
        System.out.println(done);
        done = 0;
        if (!input.hasNextLong()) Runtime.getRuntime().halt(0);
        wanted = input.nextLong();
    }

    private static void require(boolean condition) {
        if (!condition) throw new IllegalStateException("a wrong result");
    }

    private static void repeatLookup(Callable<Boolean> succeeds) throws Exception {
        for (;; count(LOOKUPS_AT_ONCE))
            for (int i = 0; i < LOOKUPS_AT_ONCE; ++i) require(succeeds.call());
    }

    private void run(String recipe) {
        try {
            client.blockUntilConnected();
            all.await();
            switch (recipe) {
                case "lock" -> takeTurns(new InterProcessMutex(client, PATH));
                case "read-write-lock" -> readWriteLock();
                case "semaphore" -> semaphore();
                case "election" -> election();
                case "give-up" -> giveUp();
                case "held" -> repeatLookup(lead()::hasLeadership);
                case "counter" -> counter();
                case "queue" -> queue();
                case "priority-queue" -> priorityQueue();
                case "barrier" -> barrier();
                case "double-barrier" -> doubleBarrier();
                case "register" -> announce();
                case "service-list" -> listService();
                case "service-watch" -> watchService();
                case "cache-load" -> loadCache();
                case "cache-lookup" -> lookUp();
                default -> throw new IllegalArgumentException(recipe);
            }
        } catch (Exception failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private void takeTurns(InterProcessLock lock) throws Exception {
        for (;;) {
            lock.acquire();
            count(1);
            lock.release();
        }
    }

    private void readWriteLock() throws Exception {
        var both = new InterProcessReadWriteLock(client, PATH);
        takeTurns(number % WRITER_EVERY == 0 ? both.writeLock() : both.readLock());
    }

    private void semaphore() throws Exception {
        for (var semaphore = new InterProcessSemaphoreV2(client, PATH, LEASES);;) {
            try (var lease = semaphore.acquire()) { count(1); }
        }
    }

    private LeaderLatch lead() throws Exception {
        var latch = new LeaderLatch(client, PATH);
        latch.start();
        latch.await();
        return latch;
    }

    private void election() throws Exception {
        for (;;) {
            try (var latch = lead()) { count(1); }
        }
    }

    private void giveUp() throws Exception {
        var lock = new InterProcessMutex(client, PATH);
        if (number > 0) {
            lock.acquire();
            all.await();    // for ever
        }
        for (;;) {
            if (lock.acquire(GIVE_UP_MS, TimeUnit.MILLISECONDS)) lock.release();
            else count(1);
        }
    }

    private void counter() throws Exception {
        for (var counter = new DistributedAtomicLong(client, PATH, new ExponentialBackoffRetry(5, 20, 1000));;)
            if (counter.add(1L).succeeded()) count(1);
    }

    /** Curator's queues call their consumer back. */
    private static final class Requeue implements QueueConsumer<byte[]>, QueueSerializer<byte[]> {
        interface Put { void put(byte[] message) throws Exception; }

        Put queue;

        public void consumeMessage(byte[] message) throws Exception {
            queue.put(message);
            count(1);
        }
        public void stateChanged(CuratorFramework client, ConnectionState state) {}
        public byte[] serialize(byte[] message) { return message; }
        public byte[] deserialize(byte[] bytes) { return bytes; }
    }

    private QueueBuilder<byte[]> queueFor(Requeue consumer) {
        return QueueBuilder.builder(client, consumer, consumer, PATH).putInBackground(false);
    }

    private void queue() throws Exception {
        var consumer = new Requeue();
        var queue = queueFor(consumer).lockPath(PATH + "-locks").buildQueue();
        consumer.queue = queue::put;
        queue.start();
        Thread.currentThread().join();
    }

    private void priorityQueue() throws Exception {
        var consumer = new Requeue();
        var queue = queueFor(consumer).buildPriorityQueue(0);
        consumer.queue = message -> queue.put(message, (int) (serial.getAndIncrement() % PRIORITIES));
        queue.start();
        Thread.currentThread().join();
    }

    private void barrier() throws Exception {
        for (var barrier = new DistributedBarrier(client, PATH);;) {
            if (number == 0) barrier.setBarrier();
            all.await();
            if (serial.incrementAndGet() % all.getParties() == 0) barrier.removeBarrier();
            else barrier.waitOnBarrier();
            all.await();
            if (number == 0) count(all.getParties());
        }
    }

    private void doubleBarrier() throws Exception {
        for (int round = 0;; ++round) {
            var barrier = new DistributedDoubleBarrier(client, PATH + "/" + round, all.getParties());
            all.await();
            barrier.enter();
            all.await();
            barrier.leave();
            all.await();
            if (number == 0) count(all.getParties());
        }
    }

    private ServiceDiscovery<Void> registry() throws Exception {
        var registry = ServiceDiscoveryBuilder.builder(Void.class).basePath(PATH).client(client).build();
        registry.start();
        return registry;
    }

    private ServiceInstance<Void> instance() {
        return new ServiceInstance<>(SERVICE, "worker-" + number, "10.0.0.1", 80, null, null, 0, ServiceType.DYNAMIC, null);
    }

    private void announce() throws Exception {
        for (var registry = registry();; count(1)) {
            registry.registerService(instance());
            registry.unregisterService(instance());
        }
    }

    private void listService() throws Exception {
        for (var registry = registry();; count(nodes)) require(registry.queryForInstances(SERVICE).size() == nodes);
    }

    private void watchService() throws Exception {
        var registry = registry();
        var cache = registry.serviceCacheBuilder().name(SERVICE).build();
        var changes = new Semaphore(0);
        cache.addListener(new ServiceCacheListener() {
            public void cacheChanged() { changes.release(); }
            public void stateChanged(CuratorFramework client, ConnectionState state) {}
        });
        for (cache.start();; count(2)) {
            registry.registerService(instance());
            do changes.acquire(); while (cache.getInstances().size() == nodes);
            registry.unregisterService(instance());
            do changes.acquire(); while (cache.getInstances().size() > nodes);
        }
    }

    private CuratorCache cache() throws Exception {
        var ready = new Semaphore(0);
        var cache = CuratorCache.builder(client, PATH).build();
        cache.listenable().addListener(CuratorCacheListener.builder().forInitialized(ready::release).build());
        cache.start();
        ready.acquire();
        return cache;
    }

    private void loadCache() throws Exception {
        for (;; count(nodes)) {
            try (var cache = cache()) { require(cache.get(CACHED_PATH).isPresent()); }
        }
    }

    private void lookUp() throws Exception {
        var cache = cache();
        repeatLookup(() -> cache.get(CACHED_PATH).isPresent());
    }
}
