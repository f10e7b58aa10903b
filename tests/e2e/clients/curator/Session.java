import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;

/** The clients of one scenario, closed with it, and the part of the tree that is its own. */
final class Session implements AutoCloseable {
    private static final int SESSION_MS = 30_000;
    static final int WAIT_SECONDS = 60; // of every wait. It only turns a hang into a failure

    private final String address;
    private final String base;
    private final List<CuratorFramework> clients = new ArrayList<>();

    interface Condition {
        boolean holds() throws Exception;
    }

    Session(String address, String base) {
        this.address = address;
        this.base = base;
    }

    String path(String name) {
        return base + "/" + name;
    }

    /** A new client with a session of its own. */
    CuratorFramework connect() throws Exception {
        boolean standalone = !address.contains(",");
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString(address)
                .sessionTimeoutMs(SESSION_MS).connectionTimeoutMs(SESSION_MS).retryPolicy(new RetryNTimes(50, 100))
                .ensembleTracker(standalone) // it would move the client to members that are killed
                .build();
        clients.add(client);
        client.start();
        boolean connected = client.blockUntilConnected(WAIT_SECONDS, TimeUnit.SECONDS);
        if (!connected) throw new IllegalStateException("no connection");
        return client;
    }

    static long idOf(CuratorFramework client) throws Exception {
        return client.getZookeeperClient().getZooKeeper().getSessionId();
    }

    /** Ends the client's session as the server would at its expiry: a second connection to it closes it. */
    void endOnServer(CuratorFramework client) throws Exception {
        ZooKeeper original = client.getZookeeperClient().getZooKeeper();
        long id = original.getSessionId();
        byte[] password = original.getSessionPasswd();
        await("the session's end", () -> { // the client may take its session back before the twin closes it
            CompletableFuture<KeeperState> state = new CompletableFuture<>();
            var twin = new ZooKeeper(address, SESSION_MS, event -> state.complete(event.getState()), id, password);
            boolean ended = state.get(WAIT_SECONDS, TimeUnit.SECONDS) == KeeperState.Expired;
            twin.close();
            return ended;
        });
    }

    static boolean exists(CuratorFramework client, String path) throws Exception {
        return client.checkExists().forPath(path) != null;
    }

    static void await(String what, Condition condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        while (!condition.holds()) {
            if (System.nanoTime() > deadline) throw new IllegalStateException("not within time: " + what);
            Thread.sleep(10);
        }
    }

    @Override
    public void close() {
        clients.forEach(CuratorFramework::close);
    }
}
