package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	openapi_v2 "github.com/google/gnostic-models/openapiv2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apiextensions "k8s.io/apiextensions-apiserver/pkg/client/clientset/clientset"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/tools/clientcmd"
	openapi "k8s.io/kube-openapi/pkg/util/proto"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"
)

// useTyped performs each operation once, with clients that accept only protobuf.
func useTyped(ctx context.Context) error {
	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	if err != nil {
		return err
	}
	config.ContentType = runtime.ContentTypeProtobuf
	config.AcceptContentTypes = runtime.ContentTypeProtobuf
	typed, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	if err := useDeployment(ctx, typed); err != nil {
		return fmt.Errorf("Deployment: %w", err)
	}
	if err := usePod(ctx, typed); err != nil {
		return fmt.Errorf("Pod: %w", err)
	}
	definitions, err := apiextensions.NewForConfig(config)
	if err != nil {
		return err
	}
	if err := useDefinition(ctx, definitions); err != nil {
		return fmt.Errorf("CustomResourceDefinition: %w", err)
	}
	names, err := metadata.NewForConfig(config)
	if err != nil {
		return err
	}
	if err := useMetadata(ctx, names); err != nil {
		return fmt.Errorf("metadata: %w", err)
	}
	if err := watchAllKinds(ctx, typed.Discovery(), names); err != nil {
		return fmt.Errorf("all kinds: %w", err)
	}
	groups, err := typed.Discovery().ServerGroups()
	if err != nil {
		return fmt.Errorf("discovery: %w", err)
	}
	hasApps := slices.ContainsFunc(groups.Groups, func(group metav1.APIGroup) bool { return group.Name == "apps" })
	emit(line{"did": "discovery", "apps": hasApps})
	if err := useSchemas(ctx, typed.Discovery()); err != nil {
		return fmt.Errorf("schemas: %w", err)
	}
	<-ctx.Done()
	return nil
}

// normalized returns the object without the fields that differ between servers.
func normalized[T metav1.Object](object T) T {
	object.SetUID("")
	object.SetResourceVersion("")
	object.SetCreationTimestamp(metav1.Time{})
	object.SetManagedFields(nil)
	object.SetNamespace("")
	return object
}

func useDeployment(ctx context.Context, typed kubernetes.Interface) error {
	deployments := typed.AppsV1().Deployments(*namespace)
	events, err := deployments.Watch(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	defer events.Stop()
	labels := map[string]string{"app": "typed"}
	created, err := deployments.Create(ctx, &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: "typed", Labels: labels, Annotations: map[string]string{"note": "é"}},
		Spec: appsv1.DeploymentSpec{
			Replicas: ptr.To[int32](0),
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Strategy: appsv1.DeploymentStrategy{RollingUpdate: &appsv1.RollingUpdateDeployment{
				MaxSurge: ptr.To(intstr.FromString("30%")), MaxUnavailable: ptr.To(intstr.FromInt32(0)),
			}},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{Containers: []corev1.Container{{
					Name: "main", Image: "example.com/none",
					Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"cpu": resource.MustParse("250m"), "memory": resource.MustParse("1Gi")}},
					ReadinessProbe: &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{
						Path: "/", Port: intstr.FromString("web"),
					}}},
					Ports: []corev1.ContainerPort{{Name: "web", ContainerPort: 8080}},
					Env:   []corev1.EnvVar{{Name: "EMPTY"}, {Name: "SET", Value: "x"}},
				}}},
			},
		},
	}, metav1.CreateOptions{FieldManager: "typed"})
	if err != nil {
		return err
	}
	emit(line{"did": "create", "object": normalized(created)})
	event := <-events.ResultChan()
	if deployment, ok := event.Object.(*appsv1.Deployment); ok {
		emit(line{"did": "watch", "type": event.Type, "name": deployment.Name})
	} else {
		return fmt.Errorf("the watch sent %T", event.Object)
	}
	list, err := deployments.List(ctx, metav1.ListOptions{LabelSelector: "app=typed"})
	if err != nil {
		return err
	}
	for index := range list.Items {
		emit(line{"did": "list", "name": list.Items[index].Name, "replicas": list.Items[index].Spec.Replicas, "versioned": list.ResourceVersion != ""})
	}
	patch := []byte(`{"metadata": {"labels": {"patched": "yes"}}}`)
	patched, err := deployments.Patch(ctx, "typed", types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return err
	}
	emit(line{"did": "patch", "labels": patched.Labels, "generation": patched.Generation})
	_, err = deployments.Get(ctx, "absent", metav1.GetOptions{})
	emit(line{"did": "fail", "reason": apierrors.ReasonForError(err), "message": err.Error()})
	invalid := created.DeepCopy()
	invalid.Name = "Not A Name"
	invalid.Spec.Template.Spec.Containers = nil
	_, err = deployments.Create(ctx, invalid, metav1.CreateOptions{})
	emit(line{"did": "fail", "reason": apierrors.ReasonForError(err)})
	return deployments.Delete(ctx, "typed", metav1.DeleteOptions{})
}

func usePod(ctx context.Context, typed kubernetes.Interface) error {
	pods := typed.CoreV1().Pods(*namespace)
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "typed"},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "example.com/none"}}},
	}
	var created *corev1.Pod
	// A namespace that was just created may have no ServiceAccount yet.
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		var err error
		created, err = pods.Create(ctx, pod, metav1.CreateOptions{})
		if apierrors.IsForbidden(err) {
			return false, nil
		}
		return err == nil, err
	})
	if err != nil {
		return err
	}
	created.Status.Phase = corev1.PodRunning
	created.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "main", Image: "example.com/none", RestartCount: 0, Ready: false}}
	updated, err := pods.UpdateStatus(ctx, created, metav1.UpdateOptions{})
	if err != nil {
		return err
	}
	emit(line{"did": "status", "status": updated.Status})
	return pods.Delete(ctx, "typed", metav1.DeleteOptions{GracePeriodSeconds: ptr.To[int64](0)})
}

// useDefinition defines a kind and leaves it in place. Discovery lists a deleted kind for a moment, and an informer on it would never sync.
func useDefinition(ctx context.Context, client apiextensions.Interface) error {
	definitions := client.ApiextensionsV1().CustomResourceDefinitions()
	plural := "things." + *namespace + ".example.com"
	created, err := definitions.Create(ctx, &apiextensionsv1.CustomResourceDefinition{
		ObjectMeta: metav1.ObjectMeta{Name: plural},
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{
			Group: *namespace + ".example.com", Scope: apiextensionsv1.ClusterScoped,
			Names: apiextensionsv1.CustomResourceDefinitionNames{Plural: "things", Kind: "Thing"},
			Versions: []apiextensionsv1.CustomResourceDefinitionVersion{
				{Name: "v1beta1", Served: false, Storage: false, Schema: definitionSchema()},
				{Name: "v1", Served: true, Storage: true, Schema: definitionSchema(), Subresources: &apiextensionsv1.CustomResourceSubresources{Status: &apiextensionsv1.CustomResourceSubresourceStatus{}}},
			},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	emit(line{"did": "define", "versions": created.Spec.Versions, "names": created.Spec.Names.Kind})
	return nil
}

// definitionSchema covers every form that a part of a schema can take.
func definitionSchema() *apiextensionsv1.CustomResourceValidation {
	text := apiextensionsv1.JSONSchemaProps{Type: "string"}
	return &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{
		Type: "object",
		Properties: map[string]apiextensionsv1.JSONSchemaProps{
			"list":   {Type: "array", MinItems: ptr.To[int64](0), Items: &apiextensionsv1.JSONSchemaPropsOrArray{Schema: &text}},
			"map":    {Type: "object", AdditionalProperties: &apiextensionsv1.JSONSchemaPropsOrBool{Allows: true, Schema: &text}},
			"free":   {Type: "object", XPreserveUnknownFields: ptr.To(true)},
			"number": {Type: "number", Minimum: ptr.To(0.0), Maximum: ptr.To(2.5), Default: &apiextensionsv1.JSON{Raw: []byte("0")}},
			"choice": {Type: "string", Enum: []apiextensionsv1.JSON{{Raw: []byte(`"a"`)}, {Raw: []byte(`"b"`)}}},
			"either": {XIntOrString: true, Nullable: true},
		},
		Required:     []string{"list"},
		XValidations: apiextensionsv1.ValidationRules{{Rule: "self.list.size() < 5", Message: "too many"}},
	}}
}

func useMetadata(ctx context.Context, client metadata.Interface) error {
	for _, resource := range []schema.GroupVersionResource{{Version: "v1", Resource: "configmaps"}, widgets.WithResource("widgets")} {
		list, err := client.Resource(resource).Namespace(*namespace).List(ctx, metav1.ListOptions{LabelSelector: "watched"})
		if err != nil {
			return err
		}
		names := []string{}
		for index := range list.Items {
			names = append(names, list.Items[index].Name)
		}
		slices.Sort(names)
		emit(line{"did": "metadata", "resource": resource.Resource, "names": names})
	}
	return nil
}

// watchAllKinds caches the metadata of all objects of all kinds, as consoles do, and reports the kinds that fail to sync.
func watchAllKinds(ctx context.Context, client discovery.DiscoveryInterface, names metadata.Interface) error {
	lists, err := client.ServerPreferredResources()
	if err != nil {
		return err
	}
	listed := discovery.FilteredBy(discovery.SupportsAllVerbs{Verbs: []string{"list", "watch"}}, lists)
	resources, err := discovery.GroupVersionResources(listed)
	if err != nil {
		return err
	}
	informers := metadatainformer.NewSharedInformerFactory(names, 0)
	for resource := range resources {
		informers.ForResource(resource).Informer()
	}
	syncCtx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	informers.Start(syncCtx.Done())
	failed := []string{}
	for resource, hasSynced := range informers.WaitForCacheSync(syncCtx.Done()) {
		if !hasSynced {
			failed = append(failed, resource.String())
		}
	}
	slices.Sort(failed)
	objects, err := informers.ForResource(widgets.WithResource("widgets")).Lister().ByNamespace(*namespace).Get("sky")
	if err != nil {
		return err
	}
	emit(line{"did": "watch all kinds", "many": len(resources) > 30, "failed": failed, "found": objects != nil})
	return nil
}

// useSchemas reads OpenAPI v2 in protobuf, and compares it to what gnostic reads in the same document as JSON.
func useSchemas(ctx context.Context, client discovery.DiscoveryInterface) error {
	document, err := client.OpenAPISchema()
	if err != nil {
		return err
	}
	text, err := client.RESTClient().Get().AbsPath("/openapi/v2").SetHeader("Accept", "application/json").Do(ctx).Raw()
	if err != nil {
		return err
	}
	fromText, err := openapi_v2.ParseDocument(text)
	if err != nil {
		return err
	}
	for _, each := range []*openapi_v2.Document{document, fromText} {
		if err := rewriteYAML(each.ProtoReflect()); err != nil {
			return err
		}
	}
	models, err := openapi.NewOpenAPIData(document)
	if err != nil {
		return err
	}
	pods, ok := models.LookupModel("io.k8s.api.core.v1.PodSpec").(*openapi.Kind)
	if !ok {
		return fmt.Errorf("there is no model of a PodSpec")
	}
	emit(line{
		"did": "schemas", "same": proto.Equal(document, fromText), "containers": pods.Fields["containers"].GetExtensions(),
		"widget": models.LookupModel("dev.configurator.clients.v1.Widget") != nil,
	})
	return nil
}

// rewriteYAML normalizes the YAML inside a document, because the same value can be written in several ways.
func rewriteYAML(message protoreflect.Message) (err error) {
	if value, ok := message.Interface().(*openapi_v2.Any); ok {
		var content any
		if err := yaml.Unmarshal([]byte(value.Yaml), &content); err != nil {
			return err
		}
		text, err := yaml.Marshal(content)
		value.Yaml = string(text)
		return err
	}
	message.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.IsMap() || field.Message() == nil:
		case field.IsList():
			for at := 0; at < value.List().Len() && err == nil; at++ {
				err = rewriteYAML(value.List().Get(at).Message())
			}
		default:
			err = rewriteYAML(value.Message())
		}
		return err == nil
	})
	return err
}
