package conformance

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	mathrand "math/rand/v2"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configstore"
	"configurator.dev/sdk/http"
	"configurator.dev/sdk/kubernetes"
	"configurator.dev/sdk/log"
)

const userURL = "https://api.example/users/ada"

func init() {
	configurator.Register(
		configurator.Handler{Name: "straight-members", Run: configurator.Reconciler(straightMembers)},
		configurator.Handler{Name: "straight-account", Run: configurator.Reconciler(straightAccount)},
		configurator.Handler{Name: "straight-cleanup", Run: configurator.Reconciler(straightCleanup)},
		configurator.Handler{Name: "straight-edges", Run: configurator.Reconciler(straightEdges)},
		configurator.Handler{Name: "straight-step", Run: configurator.Reconciler(straightStep)},
		configurator.Handler{Name: "straight-origin", Run: configurator.Reconciler(straightOrigin)},
		configurator.Handler{Name: "straight-reads", Run: configurator.Reconciler(straightReads)},
	)
}

func straightMembers(app *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	var settings, web configurator.JSON
	if _, err := cluster.Get(kubernetes.ConfigMap.Get("default", "settings"), &settings); err != nil {
		return nil, err
	}
	if _, err := cluster.Member("web", &web); err != nil {
		return nil, err
	}
	status := object{"level": settings.At("data", "level").Text(), "ready": web.At("status", "readyReplicas").Int()}
	return configurator.Desired(object{"web": app.At("spec", "web").JSON()}).Status(status), nil
}

func straightAccount(_ *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	// This function ignores the suspensions of its reads, and panics on the missing response.
	var token string
	zone, _, _ := cluster.Config("zone")
	cluster.Secret("token", &token)
	user, _ := cluster.Fetch(userURL)
	if user.Status == 404 {
		created, err := cluster.Send("create", http.Post(userURL))
		if err != nil {
			return nil, err
		}
		user = created.HTTPResponse
	}
	status := object{"id": configurator.JSON(user.Body).At("id").Int(), "token": len(token), "zone": zone}
	return configurator.NewOutput().Status(status).End(configurator.Again{After: time.Hour}), nil
}

func straightCleanup(_ *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	_, err := cluster.Send("delete", http.New("DELETE", userURL))
	return nil, err
}

func straightEdges(_ *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	log.Info("before the reads")
	var login configurator.JSON
	if _, err := cluster.Get(kubernetes.Secret.Get("default", "login"), &login); err != nil {
		log.Warn("swallowed")
		cluster.Send("wrong", http.Post(userURL))
		return configurator.NewOutput().Status(object{"wrong": true}), nil
	}
	results, err := cluster.ReadAll(
		kubernetes.Secret.Get("default", "login"),
		configstore.Basic(login.At("data", "key").Text()).Get(),
		configstore.Basic(strings.Repeat("é", 101)).Get(),
		configstore.TwoLayers("a", "b").Get(),
		configstore.Workload("default", "Deployment", "web").Get(),
		kubernetes.Deployment.Get("default", "absent"),
	)
	if err != nil {
		return nil, err
	}
	found := 0
	for _, result := range results {
		if result.Error == nil {
			found++
		}
	}
	var listed []configurator.JSON
	if err := cluster.List(kubernetes.Secret.List("default", kubernetes.Labels("app=web")), &listed); err != nil {
		return nil, err
	}
	log.Info("after the reads")
	return configurator.NewOutput().Status(object{"found": found, "listed": len(listed)}), nil
}

func straightStep(_ *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	last := cluster.Input.Last
	if last == nil {
		_, err := cluster.Send("start", http.Post(userURL))
		note := configurator.Request{Name: "note", Operation: configstore.Basic("zone").Get()}
		return configurator.NewOutput().Request(note).End(configurator.Again{After: time.Minute}), err
	}
	user, err := cluster.Fetch(userURL)
	if err != nil {
		return nil, err
	}
	return configurator.NewOutput().Status(object{"earlier": len(last.Results), "polled": user.Status}), nil
}

func straightOrigin(_ *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	if _, err := cluster.Read(kubernetes.ConfigMap.Get("default", "settings", kubernetes.Follow(".data.level"))); err != nil {
		return nil, err
	}
	var listed []configurator.JSON
	if err := cluster.List(kubernetes.Secret.List("default", kubernetes.MetadataOnly(), kubernetes.Follow()), &listed); err != nil {
		return nil, err
	}
	trigger, detail := cluster.Trigger(), ""
	switch trigger.Kind {
	case configurator.TriggerTick:
		var bytes [8]byte
		rand.Read(bytes[:])
		detail = fmt.Sprintf("%s %x", trigger.Time, bytes)
	case configurator.TriggerDependency:
		detail = trigger.Object.Plural + " " + trigger.Object.Name
	}
	status := object{"args": len(cluster.Input.Args), "detail": detail, "hasData": listed[0].At("data").JSON() != "", "kind": trigger.Kind}
	return configurator.NewOutput().Status(status), nil
}

func straightReads(app *configurator.JSON, cluster *configurator.Cluster) (*configurator.Output, error) {
	seen := ""
	for _, name := range strings.Split(app.At("spec", "reads").Text(), " ") {
		var found configurator.JSON
		var err error
		if name == "-" {
			_, _, err = cluster.Config("zone")
		} else {
			_, err = cluster.Get(kubernetes.ConfigMap.Get("default", name), &found)
		}
		if err != nil {
			return nil, err
		}
		if seen == "" && len(found) > 100_000 {
			defer stressRuntime()()
		}
		// The encoder creates a map if the collector has emptied its pool, and each new map draws a random number.
		_, _ = json.Marshal(name)
		seen += found.At("data", "text").Text()
		log.Info("has read " + name)
	}
	return configurator.NewOutput().Status(object{"number": fmt.Sprint(mathrand.Uint64(), rand.Text()), "seen": seen}), nil
}

// Makes each large allocation start a collection, during which another goroutine calls the host. Returns the function that ends both.
func stressRuntime() func() {
	percent, stop := debug.SetGCPercent(1), make(chan bool)
	go func() {
		for {
			select {
			case <-stop:
				return
			default:
				time.Now()
				runtime.Gosched()
			}
		}
	}()
	return func() {
		stop <- true
		debug.SetGCPercent(percent)
	}
}
