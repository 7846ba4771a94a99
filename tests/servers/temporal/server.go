package main

import (
	"fmt"
	"time"

	"go.temporal.io/server/common/cluster"
	"go.temporal.io/server/common/config"
	"go.temporal.io/server/common/dynamicconfig"
	"go.temporal.io/server/common/log"
	"go.temporal.io/server/common/membership/static"
	"go.temporal.io/server/common/persistence/sql/sqlplugin/sqlite"
	"go.temporal.io/server/common/primitives"
	"go.temporal.io/server/common/testing/freeport"
	schema "go.temporal.io/server/schema/sqlite"
	"go.temporal.io/server/temporal"
)

const (
	host      = "127.0.0.1"
	namespace = "default"
	// The names that `temporal server start-dev` gives its cluster and its database.
	clusterName = "active"
	storeName   = "sqlite-default"
)

// startServer runs the equivalent of `temporal server start-dev --headless --db-filename FILE` in this process. It returns
// the address of the frontend.
func startServer(file string) (temporal.Server, string, error) {
	database, err := newDatabase(file)
	if err != nil {
		return nil, "", fmt.Errorf("cannot create the database in %s: %w", file, err)
	}
	logger := log.NewZapLogger(log.BuildZapLogger(log.Config{Level: "error"}))
	settings, hosts := configuration(database)
	server, err := temporal.NewServer(
		temporal.WithConfig(settings),
		temporal.ForServices(temporal.DefaultServices),
		temporal.WithStaticHosts(hosts),
		temporal.WithLogger(logger),
		temporal.WithDynamicConfigClient(tuning),
	)
	if err != nil {
		return nil, "", fmt.Errorf("cannot create the server with these settings: %w", err)
	}
	if err := server.Start(); err != nil {
		return nil, "", fmt.Errorf("cannot start the server: %w", err)
	}
	return server, settings.PublicClient.HostPort, nil
}

// newDatabase creates the database file, with the schema and the namespace that the server expects.
func newDatabase(file string) (*config.SQL, error) {
	database := &config.SQL{
		PluginName:   sqlite.PluginName,
		DatabaseName: file,
		ConnectAttributes: map[string]string{
			"mode": "rwc",
			// With these two settings, commits are still durable, but take one sync instead of several. Temporal's own SQLite
			// configuration files set both. `start-dev` leaves them to --sqlite-pragma.
			"journal_mode": "wal",
			"synchronous":  "2",
		},
		// Uses the default of one connection. With several, transactions fail because the database is locked.
	}
	if err := schema.SetupSchema(database); err != nil {
		return nil, err
	}
	home, err := schema.NewNamespaceConfig(clusterName, namespace, false, nil)
	if err != nil {
		return nil, err
	}
	return database, schema.CreateNamespaces(database, home)
}

// configuration returns the configuration of `start-dev`, without the unneeded parts that cost CPU time: metrics, the HTTP
// API, the user interface, and the allow-all authorizer. A server without an authorizer also allows everything.
func configuration(database *config.SQL) (*config.Config, map[primitives.ServiceName]static.Hosts) {
	services := map[string]config.Service{}
	addresses := map[primitives.ServiceName]string{}
	hosts := map[primitives.ServiceName]static.Hosts{}
	for _, name := range temporal.DefaultServices {
		// The port stays reserved for a minute, which leaves time to listen on it.
		port := freeport.MustGetFreePort()
		service := primitives.ServiceName(name)
		services[name] = config.Service{RPC: config.RPC{BindOnIP: host, GRPCPort: port}}
		addresses[service] = fmt.Sprintf("%s:%d", host, port)
		hosts[service] = static.SingleLocalHost(addresses[service])
	}
	frontend := addresses[primitives.FrontendService]
	settings := &config.Config{
		Services:     services,
		PublicClient: config.PublicClient{HostPort: frontend},
		Persistence: config.Persistence{
			DefaultStore:    storeName,
			VisibilityStore: storeName,
			// More shards would take more CPU time here, because there is one database and one host.
			NumHistoryShards: 1,
			DataStores:       map[string]config.DataStore{storeName: {SQL: database}},
		},
		ClusterMetadata: &cluster.Config{
			FailoverVersionIncrement: 10,
			MasterClusterName:        clusterName,
			CurrentClusterName:       clusterName,
			ClusterInformation: map[string]cluster.ClusterInformation{clusterName: {
				Enabled:                true,
				InitialFailoverVersion: 1,
				RPCAddress:             frontend,
				ClusterID:              "steps",
			}},
		},
		DCRedirectionPolicy: config.DCRedirectionPolicy{Policy: "noop"},
	}
	settings.Global.Membership = config.Membership{MaxJoinDuration: 30 * time.Second, BroadcastAddress: host}
	settings.Archival.History.State = "disabled"
	settings.Archival.Visibility.State = "disabled"
	settings.NamespaceDefaults.Archival.History.State = "disabled"
	settings.NamespaceDefaults.Archival.Visibility.State = "disabled"
	return settings, hosts
}

// tuning holds the dynamic settings of `start-dev`, and those that help this benchmark.
var tuning = dynamicconfig.StaticClient{
	dynamicconfig.HistoryCacheHostLevelMaxSize.Key():                 8096,
	dynamicconfig.FrontendMaxNamespaceVisibilityRPSPerInstance.Key(): 100,
	dynamicconfig.FrontendPersistenceMaxQPS.Key():                    10000,
	dynamicconfig.HistoryPersistenceMaxQPS.Key():                     45000,
	// Uses one task queue partition instead of four. With one host, partitions would only forward tasks to each other.
	dynamicconfig.MatchingNumTaskqueueReadPartitions.Key():  1,
	dynamicconfig.MatchingNumTaskqueueWritePartitions.Key(): 1,
	// Omits the `start-dev` settings that make search attributes and endpoints visible immediately. The benchmark uses
	// neither, and without these settings the server reads them from the cache.
}
