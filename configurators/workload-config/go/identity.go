package workloadconfig

import (
	"strings"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configstore"
)

// The fields that every object has, even if only its identity is known.
type identity struct{ namespace, name, uid string }

func identityOf(object configurator.JSON) (identity, error) {
	metadata := object.At("metadata")
	var texts [3]string
	for i, field := range []string{"namespace", "name", "uid"} {
		var err error
		if texts[i], err = text(metadata, "metadata", field); err != nil {
			return identity{}, err
		}
	}
	return identity{texts[0], texts[1], texts[2]}, nil
}

// Returns a required string field.
func text(object configurator.Value, parent, field string) (string, error) {
	found := object.At(field)
	if found.Kind() != configurator.KindText {
		return "", configurator.Fatal("the object's " + parent + " has no string field " + field)
	}
	return found.Text(), nil
}

func (i identity) ref() *configurator.ObjectRef {
	return &configurator.ObjectRef{Namespace: i.namespace, Name: i.name}
}

// Returns the object's entry in the config store.
func (i identity) entry() configstore.Entry {
	return configstore.Workload(i.namespace, "Deployment", i.name).UID(i.uid)
}

// Returns the name of a request about the object. It is unique in a batch, because no two objects share a namespace and a name.
func (i identity) request(action string) string {
	return strings.Join([]string{action, i.namespace, i.name}, "/")
}
