// Package v1beta1 adds nothing to Helm's default capabilities. A release gets the cluster's.
package v1beta1

func AddToScheme(any) {}
