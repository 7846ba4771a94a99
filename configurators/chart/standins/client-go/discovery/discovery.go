// Package discovery declares what Helm's own lookup, which never runs, needs to compile.
package discovery

import (
	"errors"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

type Interface interface {
	ServerResourcesForGroupVersion(string) (*metav1.APIResourceList, error)
}

func NewDiscoveryClientForConfig(*rest.Config) (Interface, error) { return nil, errors.ErrUnsupported }
