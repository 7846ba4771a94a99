// Package k8s replaces the provider with which Vault finds its Raft peers in Kubernetes.
package k8s

// Provider finds no peers.
type Provider struct{}
