// Package v1 adds nothing to Helm's default capabilities. A release gets the cluster's.
package v1

func AddToScheme(any) {}
