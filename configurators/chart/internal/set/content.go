package set

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

const timeToLive = "ttlSecondsAfterFinished"

// content returns a copy of an object in the form to apply, with Helm's marks of ownership.
func (r *release) content(o *object, run string) map[string]any {
	content := tidy(o.Content, "", o).(map[string]any)
	metadata := child(content, "metadata")
	metadata["name"] = o.ID.Name
	delete(metadata, "generateName")
	annotations := child(metadata, "annotations")
	annotations[releaseName], annotations[releaseNamespace] = r.Name, r.Namespace
	if run != "" {
		annotations[runAnnotation] = run
	}
	if !o.IsHook() {
		child(metadata, "labels")["app.kubernetes.io/managed-by"] = "Helm"
	}
	if !o.isCustom() {
		delete(content, "status")
	}
	if o.isTask() {
		// A Job must not expire before its result is recorded.
		delete(child(content, "spec"), timeToLive)
	}
	return content
}

// Tidied returns a workload without the nulls and duplicates that its entry omits, and any other object as it is.
func Tidied(rendered manifest.Object) manifest.Object {
	if o := objectOf(rendered, nil); o.isWorkload() {
		rendered.Content = tidy(o.Content, "", o).(map[string]any)
	}
	return rendered
}

func child(parent map[string]any, name string) map[string]any {
	fields, exists := parent[name].(map[string]any)
	if !exists {
		fields = map[string]any{}
		parent[name] = fields
	}
	return fields
}

// tidy copies the value of a field without the nulls and duplicates that a creation tolerates, and server-side apply does not.
func tidy(value any, field string, o *object) any {
	switch value := value.(type) {
	case map[string]any:
		fields := make(map[string]any, len(value))
		for name, item := range value {
			if item != nil && !o.isPlaceholderCA(name, item) {
				fields[name] = tidy(item, name, o)
			} else if holdsStrings(field, o) {
				fields[name] = ""
			}
		}
		return fields
	case []any:
		items := make([]any, 0, len(value))
		for _, item := range value {
			switch {
			case item != nil || field == "enum":
				items = append(items, tidy(item, "", o))
			case holdsStrings(field, o):
				items = append(items, "")
			}
		}
		if !o.isCustom() && slices.Contains([]string{"env", "imagePullSecrets", "ports", "secrets", "hostAliases"}, field) {
			return withoutDuplicates(items, field == "env")
		}
		return items
	}
	return value
}

// holdsStrings reports whether a server reads a null in this map or list as an empty string.
func holdsStrings(field string, o *object) bool {
	switch field {
	case "labels", "annotations", "matchLabels", "nodeSelector", "data", "stringData", "args", "command", "apiGroups":
		return !o.isCustom() && !o.isDefinition()
	}
	return field == "selector" && o.is("", "Service")
}

// checkPorts refuses two different ports with one number and protocol. Neither can go, because other objects may refer to its name.
func (o *object) checkPorts() error {
	containers, _ := o.At("spec", "template", "spec", "containers").([]any)
	for _, item := range containers {
		container, _ := item.(map[string]any)
		ports, _ := container["ports"].([]any)
		seen := map[string]string{}
		for _, item := range ports {
			port, _ := item.(map[string]any)
			protocol, _ := port["protocol"].(string)
			key := fmt.Sprint(port["containerPort"], "/", cmp.Or(protocol, "TCP"))
			if other := seen[key]; other != "" && other != digest(port) && o.isWorkload() {
				return fmt.Errorf("%s: the container %v of the %s declares the port %s twice, which server-side apply refuses; change or remove one",
					o.Source, container["name"], o.ID, key)
			}
			seen[key] = digest(port)
		}
	}
	return nil
}

// withoutDuplicates drops repeated items. Of the variables with one name, the last wins, as in a container.
func withoutDuplicates(items []any, areVariables bool) []any {
	positions := map[string]int{}
	for i, item := range items {
		fields, _ := item.(map[string]any)
		key, _ := fields["name"].(string)
		if !areVariables {
			key = digest(item)
		}
		text, _ := fields["value"].(string)
		switch first, isRepeated := positions[key]; {
		case !isRepeated:
			positions[key] = i
		case strings.Contains(text, "$("+key+")"):
			// Either alone would have another value, so leave the refusal to the server.
		case strings.Contains(text, "$("):
			// A variable can refer only to earlier ones.
			items[first], positions[key] = nil, i
		default:
			items[first], items[i] = item, nil
		}
	}
	return slices.DeleteFunc(items, func(item any) bool { return item == nil })
}
