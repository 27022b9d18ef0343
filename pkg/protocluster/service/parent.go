package service

import (
	"fmt"
	"io"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/parent"
)

// runParent implements -parent. In the parent process, it starts the member as a child
// and never returns. In the child, or without -parent, it returns.
func (c *config) runParent(out io.Writer) error {
	switch {
	case !c.parent:
		return nil
	case c.clientFlag() != "":
		return fmt.Errorf("member: -parent cannot be used with %s, which runs a client", c.clientFlag())
	case c.provider.name == providerAutomanaged:
		return fmt.Errorf("member: -parent requires a view store, which -provider %s does not have; remove -parent, or "+
			"use -provider %s", providerAutomanaged, storeProviders)
	}
	secure, err := c.tls.load()
	if err != nil {
		return err
	}
	parent.Run(&parent.Config{TLS: secure, Logger: c.logger(c.logHandler(out))})
	return nil
}
