package set

import (
	"maps"
	"slices"

	configurator "configurator.dev/sdk"
)

// maxPairs limits the dependencies that two adjacent groups of an order cost the host.
const maxPairs = 250_000

// node is an object that has an entry.
type node struct {
	*object
	entry configurator.DesiredEntry
	// phase is empty unless the entry is a hook that the revision writes.
	phase string
	// isGate is true for a hook that is not ready in this set.
	isGate bool
}

// isLasting reports whether an entry is part of the set that an undo restores.
func (n *node) isLasting() bool { return !n.isTransient() && !n.isAction() }

// chain is the end of a sequence of hooks. A member that needs no write is ready regardless of its dependencies, so a successor waits for
// the last gate too. It also waits for the last hook that stays, so that its entry is the same when the others have left.
// Only a rule can keep an action that is over from being ready.
type chain struct{ lasting, gate, action, last *node }

func (c *chain) push(n *node) {
	n.waitFor(c.lasting, c.gate, c.last)
	c.last = n
	if n.isGate {
		c.gate = n
	} else if n.isLasting() {
		c.lasting = n
	} else if !n.isTransient() {
		c.action = n
	}
}

func (n *node) waitFor(others ...*node) {
	for _, other := range others {
		if other != nil {
			n.entry.DependsOn = append(n.entry.DependsOn, other.entry.Name)
		}
	}
}

// arrange orders the entries. Helm writes all ordinary objects without waiting, so they wait only for the passive ones among them.
func arrange(nodes []*node) *configurator.DesiredSet {
	ordinary := filter(nodes, func(n *node) bool { return !n.IsHook() })
	orderHooks(nodes, ordinary)
	// An order replaces the dependencies between the entries that it names, so it omits those that have any.
	passive := filter(ordinary, func(n *node) bool { return n.isPassive() && len(n.needs) == 0 && !n.is("", "Namespace") })
	var active []*node
	for _, n := range ordinary {
		switch {
		case n.isPassive() || n.isEarly && !n.isWorkload():
		case len(n.needs) == 0:
			active = append(active, n)
		default:
			n.waitFor(passive...)
		}
	}
	writes := groups(passive, active)
	set := &configurator.DesiredSet{AllowEmpty: true, Orders: &configurator.Orders{Provision: writes, Update: writes, Terminate: deletionOrder(nodes)}}
	byObject := map[*object]*node{}
	for _, n := range nodes {
		byObject[n.object] = n
	}
	for _, n := range nodes {
		for _, needed := range n.needs {
			if !n.IsHook() || n.phase != "" {
				n.waitFor(byObject[needed])
			}
		}
		slices.Sort(n.entry.DependsOn)
		n.entry.DependsOn = slices.Compact(n.entry.DependsOn)
		set.Entry(n.entry)
	}
	return set
}

// orderHooks puts the ordinary objects between the hooks.
func orderHooks(nodes, ordinary []*node) {
	var hooks chain
	for _, n := range nodes {
		if isPre(n.phase) {
			hooks.push(n)
		}
	}
	for _, n := range ordinary {
		if !n.isEarly {
			n.waitFor(hooks.lasting, hooks.gate, hooks.action)
		}
	}
	// A claim may be bound only when a hook uses it.
	awaited := filter(ordinary, func(n *node) bool { return !n.isLate && !n.isClaim() })
	var hasLasting, hasTransient, hasGate bool
	for _, n := range nodes {
		if n.phase == "" || isPre(n.phase) {
			continue
		}
		if n.isLasting() && !hasLasting || !n.isLasting() && !hasTransient || n.isGate && !hasGate {
			n.waitFor(awaited...)
		}
		hasLasting, hasTransient, hasGate = hasLasting || n.isLasting(), hasTransient || !n.isLasting(), hasGate || n.isGate
		hooks.push(n)
	}
}

// deletionOrder lets an operator finalize its objects, and a workload stop while its permissions exist. An object precedes what it needs.
func deletionOrder(nodes []*node) [][]string {
	lasting := filter(nodes, (*node).isLasting)
	ranks := map[*object]int{}
	var rank func(*object) int
	rank = func(o *object) int {
		if _, isKnown := ranks[o]; !isKnown {
			stages := []bool{o.isCustom(), o.isDefinition(), o.intercepts(), o.isWorkload(), !o.is("", "Namespace", "PersistentVolume"), true}
			ranks[o] = slices.Index(stages, true) * len(lasting)
			for _, needed := range o.needs {
				if !needed.isTransient() && !needed.isAction() {
					ranks[o] = min(ranks[o], rank(needed)-1)
				}
			}
		}
		return ranks[o]
	}
	byRank := map[int][]*node{}
	for _, n := range lasting {
		byRank[rank(n.object)] = append(byRank[rank(n.object)], n)
	}
	var waves [][]*node
	for _, key := range slices.Sorted(maps.Keys(byRank)) {
		waves = append(waves, byRank[key])
	}
	return append(groups(filter(nodes, func(n *node) bool { return !n.isLasting() })), groups(waves...)...)
}

// groups returns the names in each wave. It separates two large waves by a single entry.
func groups(waves ...[]*node) [][]string {
	var order [][]string
	for _, wave := range waves {
		var names []string
		for _, n := range wave {
			names = append(names, n.entry.Name)
		}
		if len(order) > 0 && len(order[len(order)-1])*len(names) > maxPairs {
			// The entry comes from the earlier wave, for which the later one can safely wait.
			earlier := order[len(order)-1]
			order = append(order[:len(order)-1], earlier[:len(earlier)-1], earlier[len(earlier)-1:])
		}
		if len(names) > 0 {
			order = append(order, names)
		}
	}
	return order
}
