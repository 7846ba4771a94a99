package set

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// transient starts the name of a transient entry. The host replaces the member when the name changes.
const transient = "transient#"

// anyRun takes the place of the run in the name of an action that stays. The host replaces that only when its turn has come.
const anyRun = "hook"

// entries collects at most one entry for each object.
type entries struct {
	*release
	progress Progress
	list     []*node
	byID     map[manifest.ID]*node
	requests []configurator.Request
}

// nodes returns the entries without their order, and the requests that must precede them.
func (r *release) nodes(p Progress) ([]*node, []configurator.Request) {
	e := &entries{release: r, progress: p, byID: map[manifest.ID]*node{}}
	for i, phase := range p.Phases {
		e.addPhase(phase, i < p.Finished, p.Phases[i+1:])
	}
	for _, hook := range r.hooks {
		switch {
		case e.byID[hook.ID] != nil:
		case hook.isTask() && !hook.goesAfter("hook-succeeded"):
			e.keepTask(hook)
		case hook.isAction():
			if live, exists := e.Live[hook.ID]; exists && !hook.isTransient() && r.owns(hook, live) && hook.isOfRevisions() {
				e.keep(hook, "")
			}
		case !hook.isTransient() && slices.Contains(r.Renewed, hook.ID) && hook.isOfRevisions():
			e.add(hook, "")
		case !hook.isTransient() && hook.has(preInstall, postInstall):
			e.add(hook, "").entry.OnExisting = configurator.OnExistingCreateOnly
		}
	}
	// The host starts its writes in this order.
	for _, isLast := range []bool{false, true} {
		for _, o := range r.ordinary {
			if o.intercepts() == isLast {
				e.add(o, "")
			}
		}
	}
	e.leaveReplicasToAutoscalers()
	return e.list, e.requests
}

func (e *entries) addPhase(phase string, isFinished bool, later []string) {
	p := e.progress
	sequence := e.sequence(phase, p)
	gates := gatesOf(sequence)
	// As in Helm, a failure removes the earlier hooks that go after a success.
	failed := slices.IndexFunc(sequence, func(hook *object) bool { return p.Current.Failed && p.Current.Step == stepOf(phase, hook) })
	for i, hook := range sequence {
		isDone, run := p.Done[stepOf(phase, hook)], p.runOf(phase, hook)
		switch {
		case e.byID[hook.ID] != nil:
		case hook.isTransient() && (isFinished || i < failed):
		case hook.isTask() && isDone:
			e.keepTask(hook)
		case hook.isAction() && isFinished && hook.has(later...):
		case hook.isAction() && (isDone || isFinished):
			e.keep(hook, run).phase = phase
		case i == failed && hook.goesAfter("hook-failed"):
			n := e.add(hook, run+" failed")
			n.phase, n.isGate = phase, true
			n.entry.OnExisting, n.entry.FailedWhen = configurator.OnExistingCreateOnly, "true"
		default:
			n := e.add(hook, run)
			n.phase, n.isGate = phase, !isDone && slices.Contains(gates, hook)
			if n.isGate {
				n.entry.ReadyWhen = configurator.Readiness{}
			}
			if n.isGate && hook.isAction() && !hook.isTask() {
				// The host replaces the earlier object of such a gate. A rule must not do that to data.
				n.entry.OnImmutable = configurator.OnImmutableFail
				if hook.isReplaced() {
					n.entry.OnImmutable = configurator.OnImmutableRecreate
				}
			}
			if live, exists := e.Live[hook.ID]; exists && hook.isTask() && !isMember(live) && e.owns(hook, live) {
				e.send("replace", hook, taskResource(hook).Delete(hook.ID.Namespace, hook.ID.Name, sameUID(live)))
			}
		}
	}
}

// keep adds an action that is over. The host never creates such an entry.
func (e *entries) keep(action *object, run string) *node {
	n := e.add(action, run)
	// Without a condition, the entry would remain a gate.
	n.entry.OnExisting, n.entry.ReadyWhen = configurator.OnExistingCreateOnly, cmp.Or(n.entry.ReadyWhen, configurator.WhenHealthy())
	return n
}

// keepTask keeps a task that has succeeded, for as long as it exists.
func (e *entries) keepTask(task *object) {
	live := e.Live[task.ID]
	run := live.Annotation(runAnnotation)
	if e.outcome(task, run) != succeeded {
		return
	}
	e.keep(task, run)
	if seconds := task.At("spec", timeToLive); seconds != nil && live.At("spec", timeToLive) == nil {
		body := map[string]any{"spec": map[string]any{timeToLive: seconds}}
		e.send("expire", task, taskResource(task).Apply(task.ID.Namespace, task.ID.Name, body, sameUID(live)))
	}
}

func (e *entries) add(o *object, run string) *node {
	n := &node{object: o, entry: e.options(o)}
	content := e.content(o, run)
	// A change would run an expired Job again.
	if e.progress.Readopted > 0 && !o.isTransient() && !o.isAction() && !o.is("batch", "Job") {
		child(child(content, "metadata"), "annotations")[adoptionAnnotation] = strconv.Itoa(e.progress.Readopted)
	}
	// The host keeps whatever has this annotation, so it cannot stay if a rule decides otherwise.
	if o.isKept() && !o.IsHook() && n.entry.OnDelete != configurator.OnDeleteRetain {
		delete(child(child(content, "metadata"), "annotations"), resourcePolicy)
	}
	n.entry.Name, n.entry.Content = nameOf("", o), kubernetes.Content(content)
	if o.isTransient() {
		n.entry.Name = nameOf(transient+run+" ", o)
	} else if o.isAction() {
		n.entry.Name = nameOf(transient+anyRun+" ", o)
	}
	if e.progress.Claimed[o.ID.String()] && !o.isTask() && n.entry.OnExisting == configurator.OnExistingDefault {
		n.entry.OnExisting = configurator.OnExistingAdopt
	}
	e.list, e.byID[o.ID] = append(e.list, n), n
	return n
}

func (e *entries) send(verb string, task *object, operation configurator.Operation) {
	e.requests = append(e.requests, configurator.Request{Name: nameOf(verb+" ", task), Operation: operation})
}

// leaveReplicasToAutoscalers keeps drift repair from fighting the release's own autoscalers.
func (e *entries) leaveReplicasToAutoscalers() {
	for _, o := range e.ordinary {
		if !o.is("autoscaling", "HorizontalPodAutoscaler") && !o.is("keda.sh", "ScaledObject") {
			continue
		}
		id := manifest.ID{Group: "apps", Kind: "Deployment", Namespace: o.ID.Namespace, Name: o.Text("spec", "scaleTargetRef", "name")}
		if kind := o.Text("spec", "scaleTargetRef", "kind"); kind != "" {
			id.Kind = kind
		}
		if group, _, found := strings.Cut(o.Text("spec", "scaleTargetRef", "apiVersion"), "/"); found {
			id.Group = group
		}
		if target := e.byID[id]; target != nil && target.At("spec", "replicas") != nil {
			target.entry.IgnoredPaths = append(target.entry.IgnoredPaths, ".spec.replicas")
		}
	}
}

// options returns an entry without a name and content.
func (r *release) options(o *object) configurator.DesiredEntry {
	entry := configurator.DesiredEntry{IgnoredPaths: slices.Clone(o.placeholders)}
	switch {
	case o.isDefinition():
	case o.IsHook() || o.isPassive() || o.intercepts():
		entry.ReadyWhen = configurator.WhenExists()
	case o.is("batch", "Job"):
		// Helm waits for Jobs only with --wait-for-jobs.
		entry.ReadyWhen = configurator.WhenExists()
		entry.FailedWhen = "object.status.conditions.exists(c, c.type == 'Failed' && c.status == 'True')"
	case o.is("apps", "DaemonSet") && o.Text("spec", "updateStrategy", "type") == "OnDelete":
		entry.ReadyWhen = configurator.WhenObserved()
	}
	if o.isTask() {
		// A run ends as it has started.
		entry.IgnoredPaths = []string{".spec"}
	} else if o.IsHook() {
		// Helm replaces the whole object.
		entry.OnConflict = configurator.OnConflictForce
		if !o.isAction() && !o.isKept() && o.isPassive() {
			entry.OnImmutable = configurator.OnImmutableRecreate
		}
	}
	if !o.isTransient() && (o.isKept() || o.IsHook()) {
		entry.OnDelete = configurator.OnDeleteRetain
	}
	for _, rule := range r.Rules {
		if rule.Match.matches(o.ID) {
			rule.apply(&entry, o.isTransient())
		}
	}
	return entry
}

// nameOf returns a name for an entry or a request, which has at most 256 bytes.
func nameOf(prefix string, o *object) string {
	name := prefix + o.ID.String()
	if len(name) > 240 {
		return strings.ToValidUTF8(name[:220], "") + " " + digest(name)
	}
	return name
}

func taskResource(task *object) kubernetes.Resource {
	if task.is("", "Pod") {
		return kubernetes.Pod
	}
	return kubernetes.Job
}

func sameUID(live manifest.Object) kubernetes.Option {
	return kubernetes.UID(live.Text("metadata", "uid"))
}
