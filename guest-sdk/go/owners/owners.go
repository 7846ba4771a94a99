// Package owners builds and reads owner references. Kubernetes deletes an object with its owner, which must be cluster-scoped or in the
// same namespace.
//
// An object is any value that [configurator.JSONOf] can serialize.
package owners

import (
	"strings"

	configurator "configurator.dev/sdk"
)

// Reference returns the item of metadata.ownerReferences that makes the owner the controller of an object. It omits blockOwnerDeletion,
// which needs a further permission on some clusters. It fails fatally if the owner lacks its API version, kind, name or uid.
func Reference(owner any) (map[string]any, error) {
	document, err := configurator.JSONOf(owner)
	if err != nil {
		return nil, err
	}
	reference := map[string]any{"controller": true}
	for _, path := range []string{"apiVersion", "kind", "metadata.name", "metadata.uid"} {
		text := document.At(strings.Split(path, ".")...).Text()
		if text == "" {
			return nil, configurator.Fatal("the owner has no `" + path + "`; pass the whole object")
		}
		reference[strings.TrimPrefix(path, "metadata.")] = text
	}
	return reference, nil
}

// IsOwnedBy reports whether an owner reference of the object has the uid of the owner.
func IsOwnedBy(object, owner any) bool {
	child, _ := configurator.JSONOf(object)
	parent, _ := configurator.JSONOf(owner)
	uid := parent.At("metadata", "uid").Text()
	for reference := range child.At("metadata", "ownerReferences").Items() {
		if uid != "" && reference.At("uid").Text() == uid {
			return true
		}
	}
	return false
}
