module configurator.dev/sdk

// A module cannot declare an older version than its dependencies, and modules written for earlier releases declare this one.
go 1.27.0
