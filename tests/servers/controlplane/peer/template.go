package main

import (
	"context"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"
	metav1apply "k8s.io/client-go/applyconfigurations/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
)

const templateIndex = "data.template"

// renderer renders the value of each input into its template, and applies the result.
// A template may name a further template, whose text follows its own.
type renderer struct{ client.Client }

func isInput(object client.Object) bool { return object.GetLabels()["role"] == "input" }

func (r renderer) setup(ctx context.Context, manager ctrl.Manager) error {
	err := manager.GetFieldIndexer().IndexField(ctx, &corev1.ConfigMap{}, templateIndex, func(object client.Object) []string {
		if name, ok := object.(*corev1.ConfigMap).Data["template"]; ok {
			return []string{name}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return ctrl.NewControllerManagedBy(manager).
		For(&corev1.ConfigMap{}, builder.WithPredicates(predicate.NewPredicateFuncs(isInput))).
		Owns(&corev1.ConfigMap{}).
		Watches(&corev1.ConfigMap{}, handler.EnqueueRequestsFromMapFunc(r.users)).
		Complete(r)
}

// users returns the inputs that use a template, directly or through other templates.
func (r renderer) users(ctx context.Context, template client.Object) (requests []ctrl.Request) {
	var users corev1.ConfigMapList
	err := r.List(ctx, &users, client.InNamespace(template.GetNamespace()), client.MatchingFields{templateIndex: template.GetName()})
	if err != nil {
		ctrl.Log.Error(err, "cannot list the users of a template")
	}
	for i := range users.Items {
		if user := &users.Items[i]; isInput(user) {
			requests = append(requests, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(user)})
		} else {
			requests = append(requests, r.users(ctx, user)...)
		}
	}
	return requests
}

// Reconcile applies the output of one input, unless the output is up to date.
func (r renderer) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var input, found corev1.ConfigMap
	if err := r.Get(ctx, request.NamespacedName, &input); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	text := ""
	for next := input.Data["template"]; next != ""; {
		var template corev1.ConfigMap
		if err := r.Get(ctx, client.ObjectKey{Namespace: input.Namespace, Name: next}, &template); err != nil {
			return ctrl.Result{}, err
		}
		text += template.Data["text"]
		next = template.Data["template"]
	}
	name := input.Name + "-output"
	data := map[string]string{"text": strings.ReplaceAll(text, "{value}", input.Data["value"])}
	err := r.Get(ctx, client.ObjectKey{Namespace: input.Namespace, Name: name}, &found)
	if client.IgnoreNotFound(err) != nil || maps.Equal(found.Data, data) {
		return ctrl.Result{}, err
	}
	owner := metav1apply.OwnerReference().
		WithAPIVersion("v1").WithKind("ConfigMap").WithName(input.Name).WithUID(input.UID).WithController(true)
	output := corev1apply.ConfigMap(name, input.Namespace).
		WithLabels(map[string]string{"role": "output"}).WithOwnerReferences(owner).WithData(data)
	return ctrl.Result{}, r.Apply(ctx, output, client.FieldOwner("controller-runtime"), client.ForceOwnership)
}
