package main

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/intstr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
)

const appTemplateIndex = "spec.template"

// App is the custom resource of the workload set.
type App struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Template string `json:"template"`
		Value    string `json:"value"`
	} `json:"spec"`
	Status struct {
		ObservedGeneration int64              `json:"observedGeneration,omitempty"`
		Conditions         []metav1.Condition `json:"conditions,omitempty"`
	} `json:"status"`
}

// AppList is a list of Apps.
type AppList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`
	Items           []App `json:"items"`
}

func (a *App) clone() App {
	out := *a
	a.DeepCopyInto(&out.ObjectMeta)
	out.Status.Conditions = slices.Clone(a.Status.Conditions)
	return out
}

// DeepCopyObject implements runtime.Object.
func (a *App) DeepCopyObject() runtime.Object {
	out := a.clone()
	return &out
}

// DeepCopyObject implements runtime.Object.
func (l *AppList) DeepCopyObject() runtime.Object {
	out := AppList{TypeMeta: l.TypeMeta, ListMeta: *l.DeepCopy()}
	for i := range l.Items {
		out.Items = append(out.Items, l.Items[i].clone())
	}
	return &out
}

// appReconciler gives each App a ConfigMap, a headless Service, a ServiceAccount and the condition Ready.
// The garbage collector deletes the three with the App.
type appReconciler struct{ client.Client }

func (r appReconciler) setup(ctx context.Context, manager ctrl.Manager) error {
	version := schema.GroupVersion{Group: "bench.example", Version: "v1"}
	manager.GetScheme().AddKnownTypes(version, &App{}, &AppList{})
	metav1.AddToGroupVersion(manager.GetScheme(), version)
	err := manager.GetFieldIndexer().IndexField(ctx, &App{}, appTemplateIndex, func(object client.Object) []string {
		return []string{object.(*App).Spec.Template}
	})
	if err != nil {
		return err
	}
	return ctrl.NewControllerManagedBy(manager).
		For(&App{}).
		Owns(&corev1.ConfigMap{}).
		Owns(&corev1.Service{}).
		Owns(&corev1.ServiceAccount{}).
		Watches(&corev1.ConfigMap{}, handler.EnqueueRequestsFromMapFunc(r.users)).
		Complete(r)
}

// users returns the Apps that use a template.
func (r appReconciler) users(ctx context.Context, template client.Object) (requests []ctrl.Request) {
	var apps AppList
	err := r.List(ctx, &apps, client.InNamespace(template.GetNamespace()), client.MatchingFields{appTemplateIndex: template.GetName()})
	if err != nil {
		ctrl.Log.Error(err, "cannot list the users of a template")
	}
	for i := range apps.Items {
		requests = append(requests, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(&apps.Items[i])})
	}
	return requests
}

// Reconcile writes what differs from the cache.
func (r appReconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var app App
	if err := r.Get(ctx, request.NamespacedName, &app); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	var template corev1.ConfigMap
	if err := r.Get(ctx, client.ObjectKey{Namespace: app.Namespace, Name: app.Spec.Template}, &template); err != nil {
		return ctrl.Result{}, err
	}
	name := metav1.ObjectMeta{Namespace: app.Namespace, Name: app.Name}
	config, service := &corev1.ConfigMap{ObjectMeta: name}, &corev1.Service{ObjectMeta: name}
	members := []struct {
		object client.Object
		mutate func()
	}{
		{config, func() {
			config.Data = map[string]string{"text": strings.ReplaceAll(template.Data["text"], "{value}", app.Spec.Value)}
		}},
		{service, func() {
			service.Spec.ClusterIP = corev1.ClusterIPNone
			service.Spec.Ports = []corev1.ServicePort{{Name: "http", Port: 80, Protocol: corev1.ProtocolTCP, TargetPort: intstr.FromInt32(80)}}
		}},
		{&corev1.ServiceAccount{ObjectMeta: name}, func() {}},
	}
	for _, member := range members {
		_, err := ctrl.CreateOrUpdate(ctx, r.Client, member.object, func() error {
			member.mutate()
			return ctrl.SetControllerReference(&app, member.object, r.Scheme())
		})
		if err != nil {
			return ctrl.Result{}, err
		}
	}
	ready := metav1.Condition{Type: "Ready", Status: metav1.ConditionTrue, Reason: "Succeeded"}
	if !meta.SetStatusCondition(&app.Status.Conditions, ready) && app.Status.ObservedGeneration == app.Generation {
		return ctrl.Result{}, nil
	}
	app.Status.ObservedGeneration = app.Generation
	return ctrl.Result{}, r.Status().Update(ctx, &app)
}
