// Package discover replaces the library with which Vault finds its Raft peers at cloud providers.
//
// The test server does not use Raft, and the providers' SDKs are half of Vault's source code.
package discover

import (
	"errors"
	"log"
)

// Provider is a cloud provider.
type Provider any

// Providers is empty.
var Providers map[string]Provider

// Discover finds no peers.
type Discover struct{}

// Option is ignored.
type Option struct{}

// WithProviders ignores the providers.
func WithProviders(map[string]Provider) Option { return Option{} }

// New never fails.
func New(...Option) (*Discover, error) { return &Discover{}, nil }

// Addrs always fails.
func (*Discover) Addrs(string, *log.Logger) ([]string, error) {
	return nil, errors.New("the test server does not support auto-join")
}
