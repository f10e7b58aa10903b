// Prints the connection string whenever Curator's EnsembleTracker changes it.

import org.apache.curator.ensemble.fixed.FixedEnsembleProvider;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;

public class EnsembleFollower {
    public static void main(String[] arguments) throws Exception {
        var provider = new FixedEnsembleProvider(arguments[0]) {
            @Override
            public void setConnectionString(String servers) {
                super.setConnectionString(servers);
                System.out.println("servers " + servers);
            }
        };
        try (var client = CuratorFrameworkFactory.builder().ensembleProvider(provider)
                .retryPolicy(new RetryForever(100)).build()) {
            client.start();
            System.in.read();
            System.out.println("created " + client.create().forPath("/moved"));
        }
    }
}
