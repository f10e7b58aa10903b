import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * Presents the token in the first line of standard input with Apache's Java client, and prints each state. For each
 * further line it reads that path, and prints the data or the error.
 */
public final class TokenHolder {
    public static void main(String[] args) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        ZooKeeper client = new ZooKeeper(args[0], 20_000, event -> System.out.println("state " + event.getState()));
        client.addAuthInfo("token", input.readLine().getBytes(StandardCharsets.UTF_8));
        for (String path; (path = input.readLine()) != null; ) {
            try {
                System.out.println("data " + new String(client.getData(path, false, null), StandardCharsets.UTF_8));
            } catch (KeeperException error) {
                System.out.println("error " + error.code());
            }
        }
        client.close();
    }
}
