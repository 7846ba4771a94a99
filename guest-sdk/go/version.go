package configurator

// Version is the version of this SDK.
const Version = "0.5.0"
