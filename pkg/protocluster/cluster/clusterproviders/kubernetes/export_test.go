package kubernetes

// WithAccount overrides the service account directory.
func WithAccount(folder string) Option { return func(c *Config) { c.account = folder } }
