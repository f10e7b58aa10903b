import java.util.Collection;
import java.util.Scanner;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceCache;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.details.ServiceCacheListener;

/**
 * Curator's view of tests/programs/simple/churning_service.cpp. Prints "list ID@ADDRESS:PORT..." for each state of its
 * ServiceCache. For each line of input it queries ServiceDiscovery, and prints the result after "done". Argument: SERVERS.
 */
final class ServiceObserver {
    public static void main(String[] words) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(words[0], 60_000, 60_000, new RetryForever(100));
        client.start();
        ServiceDiscovery<Void> discovery =
            ServiceDiscoveryBuilder.builder(Void.class).client(client).basePath("/services").build();
        discovery.start();
        ServiceCache<Void> cache = discovery.serviceCacheBuilder().name("web").build();
        cache.addListener(new ServiceCacheListener() {
            @Override
            public void cacheChanged() {
                print("list", cache.getInstances());
            }

            @Override
            public void stateChanged(CuratorFramework source, ConnectionState state) {}
        }, Runnable::run);      // on the thread that changes the cache, so that no state is skipped
        cache.start();
        print("list", cache.getInstances());

        for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
            print("done", discovery.queryForInstances("web"));
        }
    }

    private static void print(String topic, Collection<ServiceInstance<Void>> instances) {
        StringBuilder line = new StringBuilder(topic);
        instances.forEach(one -> line.append(" " + one.getId() + "@" + one.getAddress() + ":" + one.getPort()));
        System.out.println(line);
    }
}
