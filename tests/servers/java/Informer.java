import com.google.gson.JsonObject;
import io.kubernetes.client.informer.ResourceEventHandler;
import io.kubernetes.client.informer.SharedIndexInformer;
import io.kubernetes.client.informer.SharedInformerFactory;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.openapi.apis.CoreV1Api;
import io.kubernetes.client.openapi.models.V1ConfigMap;
import io.kubernetes.client.openapi.models.V1ConfigMapList;
import io.kubernetes.client.util.ClientBuilder;
import io.kubernetes.client.util.KubeConfig;
import java.io.FileReader;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Reports each event of the ConfigMaps in a namespace, with an informer of the official Java client.
 *
 * <p>It prints one JSON document per line, and exits when its standard input closes. Arguments: the kubeconfig, the namespace.
 */
public class Informer {
  public static void main(String[] arguments) throws Exception {
    ApiClient client;
    try (FileReader kubeconfig = new FileReader(arguments[0])) {
      client = ClientBuilder.kubeconfig(KubeConfig.loadKubeConfig(kubeconfig)).build();
    }
    // Disables the read timeout, because an idle watch sends nothing.
    client.setHttpClient(client.getHttpClient().newBuilder().readTimeout(0, TimeUnit.SECONDS).build());
    CoreV1Api core = new CoreV1Api(client);
    SharedInformerFactory informers = new SharedInformerFactory(client);
    SharedIndexInformer<V1ConfigMap> maps =
        informers.sharedIndexInformerFor(
            request ->
                core.listNamespacedConfigMap(arguments[1])
                    .labelSelector("watched=yes")
                    .resourceVersion(request.resourceVersion)
                    .timeoutSeconds(request.timeoutSeconds)
                    .watch(request.watch)
                    .buildCall(null),
            V1ConfigMap.class,
            V1ConfigMapList.class);
    maps.addEventHandler(
        new ResourceEventHandler<V1ConfigMap>() {
          @Override
          public void onAdd(V1ConfigMap map) {
            emit("ADDED", map);
          }

          @Override
          public void onUpdate(V1ConfigMap before, V1ConfigMap map) {
            emit("MODIFIED", map);
          }

          @Override
          public void onDelete(V1ConfigMap map, boolean isStale) {
            emit("DELETED", map);
          }
        });
    informers.startAllRegisteredInformers();
    System.in.readAllBytes();
    System.exit(0);
  }

  private static synchronized void emit(String event, V1ConfigMap map) {
    JsonObject data = new JsonObject();
    if (map.getData() != null) {
      new TreeMap<>(map.getData()).forEach(data::addProperty);
    }
    JsonObject line = new JsonObject();
    line.add("data", data);
    line.addProperty("did", event);
    line.addProperty("name", map.getMetadata().getName());
    System.out.println(line);
  }
}
