package configurator

import "time"

// DesiredSet is all the members that should exist for the owner, which is the object of the run. The host deletes the members of an earlier
// set that this set omits.
//
//	set := &configurator.DesiredSet{Entries: []configurator.DesiredEntry{
//		{Name: "password", Content: secretstore.Secret("shop-db").Content(), OnDelete: configurator.OnDeleteRetain},
//		{Name: "database", Content: kubernetes.Content(statefulSet), DependsOn: []string{"password"}},
//	}}
type DesiredSet struct {
	// Entries can be in any order. DependsOn and Orders determine the order of execution.
	Entries []DesiredEntry
	// AllowEmpty deletes all members if the set is empty. Without it, a set without entries is an error.
	AllowEmpty bool
	// TerminationPolicy determines what happens to the members when the owner is deleted. Default: TerminationDelete.
	TerminationPolicy TerminationPolicy
	// TerminationPolicyAt is a path into the owner, such as `.spec.terminationPolicy`. The field holds DoNotTerminate, KeepVolumes, Delete
	// or WipeOut. The host reads it when the owner is deleted, without calling the handler. If set, it replaces TerminationPolicy.
	TerminationPolicyAt string
	// Orders overrides DependsOn for the order of creation, update or deletion. Default: no overrides.
	Orders *Orders
	// PreTerminate lists requests that the host executes when the owner is being deleted, before it deletes any member. Each request waits
	// for its dependencies in DependsOn.
	PreTerminate []Request
}

// DesiredEntry describes one member of a desired set. An omitted field has the contract's default.
type DesiredEntry struct {
	// Name names the entry in DependsOn, in orders and in results. The name must be unique among the entries and requests of an output.
	Name string
	// Content is the member: see [Content].
	Content Content
	// DependsOn names entries that must be ready first.
	DependsOn []string
	// ReadyWhen determines when the entry is ready. Default: WhenHealthy for a Kubernetes object, WhenExists for anything else.
	ReadyWhen Readiness
	// FailedWhen is a CEL expression over `object`. The entry has failed while it is true.
	FailedWhen string
	// Timeout is how long the entry may take to become ready, counted from its write or from the last time it was ready. Default: no limit.
	Timeout time.Duration
	// OnExisting determines what happens if a member exists that belongs to no set. Default: OnExistingRefuse.
	OnExisting OnExisting
	// OnConflict determines what happens if another field manager owns a field that the entry sets to another value. Default:
	// OnConflictFail.
	OnConflict OnConflict
	// OnImmutable determines what happens if the server refuses a change because a field is immutable. Default: OnImmutableFail.
	OnImmutable OnImmutable
	// IgnoredPaths lists fields, such as `.spec.replicas`, that the host does not set or correct once the object exists. Only for
	// Kubernetes objects.
	IgnoredPaths []string
	// OnDelete determines what happens to the member if the owner is deleted, or if a later set has no such entry. Default:
	// OnDeleteWithOwner.
	OnDelete OnDelete
}

// Orders holds lists of groups of entry names. The host processes the groups in sequence. An order replaces the dependencies between the
// entries that it names. An empty order changes nothing.
type Orders struct {
	// Provision is the order of creation.
	Provision [][]string
	// Update is the order of updates.
	Update [][]string
	// Terminate is the order of deletion: the first group is deleted first.
	Terminate [][]string
}

// OnExisting determines what happens if a member exists that belongs to no set.
type OnExisting uint8

// The policies for a member that exists and belongs to no set.
const (
	OnExistingDefault OnExisting = iota
	// OnExistingRefuse: the entry fails.
	OnExistingRefuse
	// OnExistingAdopt: the set adopts the member.
	OnExistingAdopt
	// OnExistingCreateOnly: the set creates the member if it is absent, and never changes it afterwards, regardless of who created it.
	OnExistingCreateOnly
)

// OnConflict determines what happens if another field manager owns a field that the entry sets to another value.
type OnConflict uint8

// The policies for a field that another field manager owns.
const (
	OnConflictDefault OnConflict = iota
	// OnConflictFail: the entry fails.
	OnConflictFail
	// OnConflictForce: the set takes ownership of the field.
	OnConflictForce
)

// OnImmutable determines what happens if the server refuses a change because a field is immutable.
type OnImmutable uint8

// The policies for a change to an immutable field.
const (
	OnImmutableDefault OnImmutable = iota
	// OnImmutableFail: the entry fails.
	OnImmutableFail
	// OnImmutableRecreate: the host deletes the member and creates it again.
	OnImmutableRecreate
)

// OnDelete determines what happens to a member if the owner is deleted, or if a later set has no such entry.
type OnDelete uint8

// The policies for a member whose owner is deleted, or that a later set omits.
const (
	OnDeleteDefault OnDelete = iota
	// OnDeleteWithOwner: the member is deleted.
	OnDeleteWithOwner
	// OnDeleteRetain: the member is kept, and no longer belongs to a set.
	OnDeleteRetain
	// OnDeleteOnlyUnderWipeOut: the member is deleted with TerminationWipeOut, and kept otherwise.
	OnDeleteOnlyUnderWipeOut
)

// TerminationPolicy determines what happens to the members when the owner is deleted.
type TerminationPolicy uint8

// The policies for the members when the owner is deleted.
const (
	TerminationDefault TerminationPolicy = iota
	// TerminationDoNotTerminate: owner and members are kept.
	TerminationDoNotTerminate
	// TerminationKeepVolumes: deletes all members except volumes, volume claims and volume snapshots.
	TerminationKeepVolumes
	// TerminationDelete: deletes all members that OnDelete does not keep.
	TerminationDelete
	// TerminationWipeOut: like TerminationDelete, but also deletes the members that every other policy keeps.
	TerminationWipeOut
)

// Entry adds entries.
func (s *DesiredSet) Entry(entries ...DesiredEntry) *DesiredSet {
	s.Entries = append(s.Entries, entries...)
	return s
}
