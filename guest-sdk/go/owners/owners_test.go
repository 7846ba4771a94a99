package owners

import (
	"maps"
	"strings"
	"testing"
)

func TestAnOwnerIsIdentifiedByItsUID(t *testing.T) {
	type object = map[string]any
	app := func(uid string) object {
		return object{"apiVersion": "a/v1", "kind": "App", "metadata": object{"name": "web", "uid": uid}}
	}
	owner, err := Reference(app("1"))
	if !maps.Equal(owner, object{"apiVersion": "a/v1", "kind": "App", "name": "web", "uid": "1", "controller": true}) {
		t.Fatal(owner, err)
	}
	child := object{"metadata": object{"ownerReferences": []any{owner}}}
	if !IsOwnedBy(child, app("1")) || IsOwnedBy(child, app("2")) {
		t.Error("only the first App owns the child")
	}
	if _, err := Reference(app("")); err == nil || !strings.Contains(err.Error(), "`metadata.uid`") {
		t.Error(err)
	}
}
