import java.util.List;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.CacheApi;
import org.openapitools.client.api.ClusterApi;
import org.openapitools.client.api.LocksApi;
import org.openapitools.client.api.QueuesApi;
import org.openapitools.client.api.SessionsApi;
import org.openapitools.client.model.*;

/** Uses the generated Java client, and prints what GeneratedClientsTest expects of each language. */
public final class Tour {
    public static void main(String[] arguments) throws Exception {
        ApiClient client = new ApiClient().setBasePath(arguments[0]).setReadTimeout(60_000);
        String name = "java/tour";

        LocksApi locks = new LocksApi(client);
        SessionsApi sessions = new SessionsApi(client);
        String session = sessions.openSession(null, new OpenSessionRequest().ttlMs(600_000)).getSession();
        sessions.keepAlive(session, null, null);
        AcquireLockRequest wanted = new AcquireLockRequest().session(session).mode(Mode.EXCLUSIVE);
        long first = locks.acquireLock(name, wanted, null, "first").getToken();
        locks.releaseLock(name, new ReleaseLockRequest().session(session).token(first), null, null);
        System.out.println("token " + locks.acquireLock(name, wanted, null, null).getToken());
        try {
            locks.acquireLock(name, wanted.owner("rival"), null, null);
        } catch (ApiException refused) {
            String ofLaterRelease = refused.getResponseBody().replaceFirst("\\{", "{\"new_field\":1,");
            LockTimeoutProblem problem = AcquireLock409Response.fromJson(ofLaterRelease).getLockTimeoutProblem();
            System.out.println("refused " + problem.getCode() + " by " + problem.getHolders().get(0).getToken());
        }

        QueuesApi queues = new QueuesApi(client);
        queues.enqueue(name, new EnqueueRequest().addMessagesItem(new NewMessage().body("größe")), null, null);
        queues.redrive(name, new RedriveRequest().to(name + "-moved"), null);
        Delivery delivery = queues.dequeue(name + "-moved", null, new DequeueRequest().waitMs(20_000)).getMessages().get(0);
        System.out.println("received " + delivery.getBody().equals("größe") + " " + (delivery.getEnqueuedAtMs() > 1L << 40));
        AckRequest ack = new AckRequest().receipts(List.of(delivery.getReceipt()));
        System.out.println("acked " + queues.ack(name + "-moved", ack, null).getAcked());

        CacheApi cache = new CacheApi(client);
        cache.writeKey(name, new WriteKeyRequest().value("one").ifVersion(0L), null, null, null, null);
        long version = cache.readKey(name, null, null, null).getVersion();
        cache.writeKey(name, new WriteKeyRequest().value("two").ifVersion(version), null, null, null, null);
        try {
            cache.writeKey(name, new WriteKeyRequest().value("three").ifVersion(version), null, null, null, null);
        } catch (ApiException refused) {
            System.out.println("refused " + VersionMismatchProblem.fromJson(refused.getResponseBody()).getCode());
        }
        ReadKey200Response read = cache.readKey(name, null, null, null);
        read = ReadKey200Response.fromJson(read.toJson().replaceFirst("\\{", "{\"new_field\":1,"));
        System.out.println("read " + read.getValue() + " " + read.getVersion());

        System.out.println("leader " + new ClusterApi(client).showCluster(null).getLeader());
        client.getHttpClient().connectionPool().evictAll();
    }
}
