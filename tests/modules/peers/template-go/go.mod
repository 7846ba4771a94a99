module template-go

go 1.27.0

require configurator.dev/sdk v0.0.0

replace configurator.dev/sdk => ../../../../guest-sdk/go
