// Package dynamic declares what Helm's own lookup, which never runs, needs to compile.
package dynamic

import (
	"context"
	"errors"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
)

type unstructured interface{ UnstructuredContent() map[string]any }

type ResourceInterface interface {
	Get(context.Context, string, metav1.GetOptions) (unstructured, error)
	List(context.Context, metav1.ListOptions) (unstructured, error)
}

type NamespaceableResourceInterface interface {
	ResourceInterface
	Namespace(string) ResourceInterface
}

type Interface interface {
	Resource(schema.GroupVersionResource) NamespaceableResourceInterface
}

func NewForConfig(*rest.Config) (Interface, error) { return nil, errors.ErrUnsupported }
