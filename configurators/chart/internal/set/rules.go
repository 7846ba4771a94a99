package set

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
)

// Rule sets options of the objects that it matches, as in the module manifests. A later rule overrides an earlier one.
type Rule struct {
	Match          *Selector  `json:"match"`
	ReadyWhen      string     `json:"readyWhen"`
	FailedWhen     string     `json:"failedWhen"`
	TimeoutSeconds uint32     `json:"timeoutSeconds"`
	OnExisting     string     `json:"onExisting"`
	OnConflict     string     `json:"onConflict"`
	OnImmutable    string     `json:"onImmutable"`
	OnDelete       string     `json:"onDelete"`
	IgnoredPaths   []string   `json:"ignoredPaths"`
	DependsOn      []Selector `json:"dependsOn"`
}

// Selector selects objects. An absent field matches any object.
type Selector struct {
	Group     *string `json:"group"`
	Kind      string  `json:"kind"`
	Namespace *string `json:"namespace"`
	// Name may have `*` for any characters.
	Name string `json:"name"`
}

var (
	readiness = map[string]configurator.Readiness{
		"Exists": configurator.WhenExists(), "Observed": configurator.WhenObserved(), "Healthy": configurator.WhenHealthy(),
	}
	onExisting = map[string]configurator.OnExisting{
		"Refuse": configurator.OnExistingRefuse, "Adopt": configurator.OnExistingAdopt, "CreateOnly": configurator.OnExistingCreateOnly,
	}
	onConflict  = map[string]configurator.OnConflict{"Fail": configurator.OnConflictFail, "Force": configurator.OnConflictForce}
	onImmutable = map[string]configurator.OnImmutable{"Fail": configurator.OnImmutableFail, "Recreate": configurator.OnImmutableRecreate}
	onDelete    = map[string]configurator.OnDelete{
		"WithOwner": configurator.OnDeleteWithOwner, "Retain": configurator.OnDeleteRetain, "OnlyUnderWipeOut": configurator.OnDeleteOnlyUnderWipeOut,
	}
)

// UnmarshalJSON refuses unknown fields, because a misspelled selector would match every object.
func (r *Rule) UnmarshalJSON(text []byte) error {
	type rule Rule
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode((*rule)(r)); err != nil {
		return fmt.Errorf("an item of rules is invalid: %w", err)
	}
	return nil
}

func checkRules(rules []Rule) error {
	for i, rule := range rules {
		if rule.Match == nil {
			return fmt.Errorf("the parameter rules[%d].match is missing; write {} to match every object", i)
		}
		err := cmp.Or(checkOption("onExisting", rule.OnExisting, onExisting), checkOption("onConflict", rule.OnConflict, onConflict),
			checkOption("onImmutable", rule.OnImmutable, onImmutable), checkOption("onDelete", rule.OnDelete, onDelete))
		if err != nil {
			return fmt.Errorf("the parameter rules[%d].%w", i, err)
		}
	}
	return nil
}

func checkOption[T any](field, value string, options map[string]T) error {
	if _, isKnown := options[value]; isKnown || value == "" {
		return nil
	}
	return fmt.Errorf("%s is %q; use one of %s", field, value, strings.Join(slices.Sorted(maps.Keys(options)), ", "))
}

func (s Selector) matches(id manifest.ID) bool {
	fits, _ := path.Match(s.Name, id.Name) // An invalid pattern is an ordinary name.
	return (s.Group == nil || *s.Group == id.Group) && (s.Kind == "" || s.Kind == id.Kind) &&
		(s.Namespace == nil || *s.Namespace == id.Namespace) &&
		(s.Name == "" || s.Name == id.Name || fits)
}

// OnExisting returns the option that the rules give an object.
func OnExisting(rules []Rule, id manifest.ID) (option configurator.OnExisting) {
	for _, rule := range rules {
		if rule.Match != nil && rule.Match.matches(id) {
			option = cmp.Or(onExisting[rule.OnExisting], option)
		}
	}
	return option
}

// Ignores reports whether the rules leave a key of a Secret to others.
func Ignores(rules []Rule, id manifest.ID, key string) bool {
	paths := []string{".data", ".data." + key, `.data["` + key + `"]`, ".data['" + key + "']"}
	return slices.ContainsFunc(rules, func(rule Rule) bool {
		return rule.Match != nil && rule.Match.matches(id) && slices.ContainsFunc(rule.IgnoredPaths, func(path string) bool { return slices.Contains(paths, path) })
	})
}

// apply sets the options. Only its annotations decide when a transient hook is created, done and deleted.
func (r Rule) apply(entry *configurator.DesiredEntry, isTransient bool) {
	entry.Timeout = cmp.Or(time.Duration(r.TimeoutSeconds)*time.Second, entry.Timeout)
	if isTransient {
		return
	}
	if r.ReadyWhen != "" {
		entry.ReadyWhen = cmp.Or(readiness[r.ReadyWhen], configurator.When(r.ReadyWhen))
	}
	entry.FailedWhen = cmp.Or(r.FailedWhen, entry.FailedWhen)
	entry.OnExisting = cmp.Or(onExisting[r.OnExisting], entry.OnExisting)
	entry.OnConflict = cmp.Or(onConflict[r.OnConflict], entry.OnConflict)
	entry.OnImmutable = cmp.Or(onImmutable[r.OnImmutable], entry.OnImmutable)
	entry.OnDelete = cmp.Or(onDelete[r.OnDelete], entry.OnDelete)
	entry.IgnoredPaths = append(entry.IgnoredPaths, r.IgnoredPaths...)
}
