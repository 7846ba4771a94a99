package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
)

const (
	mountIndex = "spec.template.spec.volumes.configMap.name"
	annotation = "example.com/config-digest"
)

// reloader keeps a digest of the ConfigMaps that a Deployment mounts in its Pod template.
type reloader struct{ client.Client }

func mounts(deployment client.Object) (names []string) {
	for _, volume := range deployment.(*appsv1.Deployment).Spec.Template.Spec.Volumes {
		if volume.ConfigMap != nil {
			names = append(names, volume.ConfigMap.Name)
		}
	}
	return names
}

func (r reloader) setup(ctx context.Context, manager ctrl.Manager) error {
	if err := manager.GetFieldIndexer().IndexField(ctx, &appsv1.Deployment{}, mountIndex, mounts); err != nil {
		return err
	}
	return ctrl.NewControllerManagedBy(manager).
		For(&appsv1.Deployment{}, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Watches(&corev1.ConfigMap{}, handler.EnqueueRequestsFromMapFunc(r.users)).
		Complete(r)
}

func (r reloader) users(ctx context.Context, config client.Object) (requests []ctrl.Request) {
	var deployments appsv1.DeploymentList
	err := r.List(ctx, &deployments, client.InNamespace(config.GetNamespace()), client.MatchingFields{mountIndex: config.GetName()})
	if err != nil {
		ctrl.Log.Error(err, "cannot list the Deployments")
	}
	for i := range deployments.Items {
		requests = append(requests, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(&deployments.Items[i])})
	}
	return requests
}

// Reconcile patches the digest of one Deployment, unless the digest is up to date.
func (r reloader) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var deployment appsv1.Deployment
	if err := r.Get(ctx, request.NamespacedName, &deployment); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	hash := sha256.New()
	for _, name := range mounts(&deployment) {
		var config corev1.ConfigMap
		if err := r.Get(ctx, client.ObjectKey{Namespace: deployment.Namespace, Name: name}, &config); client.IgnoreNotFound(err) != nil {
			return ctrl.Result{}, err
		}
		for _, key := range slices.Sorted(maps.Keys(config.Data)) {
			fmt.Fprintf(hash, "%s=%s\n", key, config.Data[key])
		}
	}
	digest := hex.EncodeToString(hash.Sum(nil))
	if deployment.Spec.Template.Annotations[annotation] == digest {
		return ctrl.Result{}, nil
	}
	patch := client.MergeFrom(deployment.DeepCopy())
	metav1.SetMetaDataAnnotation(&deployment.Spec.Template.ObjectMeta, annotation, digest)
	return ctrl.Result{}, r.Patch(ctx, &deployment, patch)
}
