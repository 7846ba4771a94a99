package configurator

import (
	"cmp"
	"slices"
)

// triggersArgument is the argument in which the host passes the trigger of each object.
const triggersArgument = "configurator.dev/triggers"

// Trigger is the reason for a run. It is the same in all phases, rounds and retries of the run.
type Trigger struct {
	Kind TriggerKind
	// Time is the scheduled time, for TriggerTick.
	Time Timestamp
	// Object is the changed object, for TriggerDependency, if the host knows it. Its name is empty if the host knows only the list.
	Object ObjectKey
}

// TriggerKind is the kind of a [Trigger].
type TriggerKind string

// The reasons for a run.
const (
	// TriggerChange means that the object was added, modified or deleted.
	TriggerChange TriggerKind = "change"
	// TriggerTick means that a time of watch.schedule has arrived.
	TriggerTick TriggerKind = "tick"
	// TriggerDependency means that a dependency, a related object or a member has changed.
	TriggerDependency TriggerKind = "dependency"
	// TriggerRequeue means that the last run has asked for this one.
	TriggerRequeue TriggerKind = "requeue"
	// TriggerResync is any other reason, such as the resync period.
	TriggerResync TriggerKind = "resync"
)

// Trigger returns the reason for the run.
func (c *Cluster) Trigger() Trigger { return c.Input.Trigger() }

// Trigger returns the reason for the run. For a batch, it returns the trigger of the first object.
func (i *Input) Trigger() Trigger { return i.triggerOf(0, i.Event()) }

// LastTick returns the latest time of watch.schedule that the object has lived through, whatever has started the run. It is empty before
// the first.
func (c *Cluster) LastTick() Timestamp { return c.Input.LastTick() }

// LastTick works like [Cluster.LastTick].
func (i *Input) LastTick() Timestamp { return cmp.Or(i.lastTick, i.Trigger().Time) }

// Triggers returns the trigger for each of [Input.Objects], in their order.
func (i *Input) Triggers() []Trigger {
	triggers := make([]Trigger, len(i.Objects))
	for index, object := range i.Objects {
		triggers[index] = i.triggerOf(index, object.Event)
	}
	return triggers
}

// WithTriggers returns a copy of the input with one trigger for each object, for tests.
func (i *Input) WithTriggers(triggers ...Trigger) *Input {
	input := *i
	input.Args = slices.DeleteFunc(slices.Clone(i.Args), func(arg Named) bool { return arg.Name == triggersArgument })
	input.triggers = triggers
	return &input
}

func (i *Input) triggerOf(index int, event WatchEvent) Trigger {
	switch {
	case index < len(i.triggers):
		return i.triggers[index]
	case event == WatchResync:
		return Trigger{Kind: TriggerResync}
	}
	return Trigger{Kind: TriggerChange}
}

// takeTriggers returns an input whose arguments no longer include the triggers.
func takeTriggers(input *Input) *Input {
	passed := input.ArgJSON(triggersArgument)
	if passed == "" {
		return input
	}
	var triggers []Trigger
	var lastTick Timestamp
	for item := range passed.At().Items() {
		if triggers == nil {
			lastTick = Timestamp(item.At("lastTick").Text())
		}
		key := func(name string) string { return item.At("object", name).Text() }
		triggers = append(triggers, Trigger{
			Kind:   TriggerKind(item.At("kind").Text()),
			Time:   Timestamp(item.At("time").Text()),
			Object: ObjectKey{key("group"), key("version"), key("plural"), key("namespace"), key("name")},
		})
	}
	input = input.WithTriggers(triggers...)
	input.lastTick = lastTick
	return input
}
