// +groupName=example.org
// +versionName=v1

package handlers

import (
	"configurator.dev/sdk/conditions"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

//go:generate go tool controller-gen crd paths=. output:crd:dir=crds
//go:generate sh -c "cat conversion.txt >>crds/example.org_mykinds.yaml"

// MyKind is an application that runs one image.
// +kubebuilder:resource:path=mykinds
// +kubebuilder:subresource:status
type MyKind struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec MyKindSpec `json:"spec"`
	// +kubebuilder:default={"observedGeneration":-1}
	Status MyKindStatus `json:"status,omitempty"`
}

// MyKindSpec is the desired state of a MyKind.
type MyKindSpec struct {
	// Image is the container image.
	// +kubebuilder:validation:MinLength=1
	Image string `json:"image"`
	// Replicas is the number of Pods.
	// +kubebuilder:default=1
	// +kubebuilder:validation:Minimum=0
	Replicas *int32 `json:"replicas,omitempty"`
}

// MyKindStatus is the observed state of a MyKind.
type MyKindStatus struct {
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// +listType=map
	// +listMapKey=type
	Conditions []conditions.Condition `json:"conditions,omitempty"`
}
