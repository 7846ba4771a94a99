package configurator

// Version is the version of this SDK.
const Version = "0.6.0"
