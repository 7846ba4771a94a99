// Package handlers gives every MyKind a Deployment, and publishes its image in a ConfigMap of the namespace `default`.
package handlers

import (
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/conditions"
	"configurator.dev/sdk/kubernetes"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func init() {
	configurator.Register(
		configurator.Handler{Name: "reconcile", Run: configurator.Reconciler(reconcile)},
		configurator.Handler{Name: "cleanup", Run: configurator.Reconciler(cleanup)},
	)
}

// reconcile returns what should exist for a MyKind, and its status.
func reconcile(myobject *MyKind, cluster *configurator.Cluster) (*configurator.Output, error) {
	var observed appsv1.Deployment
	if _, err := cluster.Member("deployment", &observed); err != nil {
		return nil, err
	}
	available := conditions.Condition{Type: "Available", Status: "False", Reason: "Waiting"}
	if conditions.IsTrue(observed, "Available") {
		available.Status, available.Reason = "True", "Running"
	}
	available, err := available.For(myobject, cluster.Input.Context.Now)
	if err != nil {
		return nil, err
	}
	entry := map[string]any{"data": map[string]string{"image": myobject.Spec.Image}}
	return configurator.Desired(map[string]any{"deployment": deployment(myobject)}).
		Request(configurator.Request{Name: "publish", Operation: kubernetes.ConfigMap.Apply("default", entryName(myobject), entry)}).
		Status(MyKindStatus{Conditions: []conditions.Condition{available}}), nil
}

// cleanup removes what is outside the desired set. The host deletes the Deployment.
func cleanup(myobject *MyKind, _ *configurator.Cluster) (*configurator.Output, error) {
	return configurator.NewOutput(configurator.Request{Name: "unpublish", Operation: kubernetes.ConfigMap.Delete("default", entryName(myobject))}), nil
}

func entryName(myobject *MyKind) string {
	return "mykinds." + myobject.Namespace + "." + myobject.Name
}

func deployment(myobject *MyKind) *appsv1.Deployment {
	labels := map[string]string{"app": myobject.Name}
	return &appsv1.Deployment{
		TypeMeta:   metav1.TypeMeta{APIVersion: "apps/v1", Kind: "Deployment"},
		ObjectMeta: metav1.ObjectMeta{Name: myobject.Name},
		Spec: appsv1.DeploymentSpec{
			Replicas: myobject.Spec.Replicas,
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: myobject.Spec.Image}}},
			},
		},
	}
}
