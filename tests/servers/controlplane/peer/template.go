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
type renderer struct{ client.Client }

func isInput(object client.Object) bool { return object.GetLabels()["role"] == "input" }

func (r renderer) setup(ctx context.Context, manager ctrl.Manager) error {
	err := manager.GetFieldIndexer().IndexField(ctx, &corev1.ConfigMap{}, templateIndex, func(object client.Object) []string {
		if !isInput(object) {
			return nil
		}
		return []string{object.(*corev1.ConfigMap).Data["template"]}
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

func (r renderer) users(ctx context.Context, template client.Object) (requests []ctrl.Request) {
	var inputs corev1.ConfigMapList
	err := r.List(ctx, &inputs, client.InNamespace(template.GetNamespace()), client.MatchingFields{templateIndex: template.GetName()})
	if err != nil {
		ctrl.Log.Error(err, "cannot list the inputs")
	}
	for i := range inputs.Items {
		requests = append(requests, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(&inputs.Items[i])})
	}
	return requests
}

// Reconcile applies the output of one input, unless the output is up to date.
func (r renderer) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var input, template, found corev1.ConfigMap
	if err := r.Get(ctx, request.NamespacedName, &input); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if err := r.Get(ctx, client.ObjectKey{Namespace: input.Namespace, Name: input.Data["template"]}, &template); err != nil {
		return ctrl.Result{}, err
	}
	name := input.Name + "-output"
	data := map[string]string{"text": strings.ReplaceAll(template.Data["text"], "{value}", input.Data["value"])}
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
