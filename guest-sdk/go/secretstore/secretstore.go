// Package secretstore makes requests to the secret store.
//
//	secretstore.Secret("pod-shop-web-1").Create()
package secretstore

import configurator "configurator.dev/sdk"

// Secret is a secret, identified by name.
type Secret string

// Get reads the secret: {"name", "version", "value"}. Keep the value out of log lines, Events and statuses. The host redacts it there, and
// in fault messages, as a second line of defense.
func (s Secret) Get() configurator.Operation { return s.operation(configurator.SecretGet, nil) }

// Create creates the secret with a value that the host generates. The request also succeeds if it exists.
func (s Secret) Create() configurator.Operation { return s.operation(configurator.SecretCreate, nil) }

// CreateWith creates the secret with this value. If the secret exists, the request succeeds and the secret keeps its value. A nil value is
// stored as null.
func (s Secret) CreateWith(value any) configurator.Operation {
	return s.operation(configurator.SecretCreate, orNull(value))
}

// Update replaces this version with a value that the host generates. Use version 0 for an absent secret. A different stored version is a
// conflict.
func (s Secret) Update(version uint64) configurator.Operation {
	return configurator.SecretOperation{Name: string(s), Verb: configurator.SecretUpdate, Version: &version}
}

// UpdateWith replaces this version with this value. Use version 0 for an absent secret. A different stored version is a conflict, unless it
// already has this value. A nil value is stored as null.
func (s Secret) UpdateWith(version uint64, value any) configurator.Operation {
	return configurator.SecretOperation{
		Name: string(s), Verb: configurator.SecretUpdate, Value: orNull(value), Version: &version,
	}
}

// Content returns the content for an entry of a desired set, with a value that the host generates once.
func (s Secret) Content() configurator.SecretContent {
	return configurator.SecretContent{Name: string(s)}
}

// ContentWith returns the content for an entry of a desired set, with this value. A nil value is stored as null.
func (s Secret) ContentWith(value any) configurator.SecretContent {
	return configurator.SecretContent{Name: string(s), Value: orNull(value)}
}

// Delete deletes the secret. The request also succeeds if it is absent.
func (s Secret) Delete() configurator.Operation { return s.operation(configurator.SecretDelete, nil) }

func (s Secret) operation(verb configurator.SecretVerb, value any) configurator.Operation {
	return configurator.SecretOperation{Name: string(s), Verb: verb, Value: value}
}

// Returns a non-nil value, because the host generates a value if it is missing.
func orNull(value any) any {
	if value == nil {
		return configurator.JSON("null")
	}
	return value
}
