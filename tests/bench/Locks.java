import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/** The same as locks.cpp, with Curator. */
final class Locks {
    private static final AtomicLong handOvers = new AtomicLong();
    private static final AtomicInteger holder = new AtomicInteger(-1);
    private static volatile boolean stopped;

    public static void main(String[] words) throws Exception {
        if (words[2].equals("lead")) lead(connect(words));
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < Integer.parseInt(words[2]); ++i) {
            int own = i;
            CuratorFramework client = connect(words);
            threads.add(new Thread(() -> contend(client, own)));
        }
        threads.forEach(Thread::start);
        Thread.sleep(millis(words[3]));
        long before = handOvers.get();
        long begin = System.nanoTime();
        Thread.sleep(millis(words[4]));
        System.out.println((handOvers.get() - before) * 1e9 / (System.nanoTime() - begin));
        stopped = true;
        for (Thread thread : threads) thread.join();
    }

    private static long millis(String seconds) {
        return Math.round(Double.parseDouble(seconds) * 1000);
    }

    private static CuratorFramework connect(String[] words) throws InterruptedException {
        int timeout = Integer.parseInt(words[1]);
        CuratorFramework client = CuratorFrameworkFactory.newClient(words[0], timeout, timeout, new RetryNTimes(50, 100));
        client.start();
        client.blockUntilConnected();
        return client;
    }

    private static void lead(CuratorFramework client) throws Exception {
        LeaderLatch latch = new LeaderLatch(client, "/bench-leader");
        latch.start();
        System.out.println("stands");
        latch.await();
        System.out.println("leads");
        Thread.sleep(Long.MAX_VALUE);
    }

    private static void contend(CuratorFramework client, int own) {
        InterProcessMutex lock = new InterProcessMutex(client, "/bench-lock");
        try (client) {
            while (!stopped) {
                lock.acquire();
                if (holder.getAndSet(own) != own) handOvers.incrementAndGet();
                lock.release();
            }
        } catch (Exception failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }
}
