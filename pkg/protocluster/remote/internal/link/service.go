package link

import (
	"errors"
	"fmt"
	"reflect"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

// A Service is an additional gRPC service on a node's port.
type Service struct {
	Desc *grpc.ServiceDesc // from the generated code
	Impl any               // implements Desc.HandlerType
}

// CheckServices returns all problems with services. Registering an invalid service with
// gRPC would exit the program.
func CheckServices(services []Service) error {
	var errs []error
	fault := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf("remote: "+format, args...))
		}
	}
	names := map[string]bool{remotepb.Remote_ServiceDesc.ServiceName: true}
	for _, s := range services {
		if s.Desc == nil || s.Impl == nil {
			fault(true, "a service has no description or no implementation; see WithService")
			continue
		}
		fault(names[s.Desc.ServiceName], "two services are named %s", s.Desc.ServiceName)
		names[s.Desc.ServiceName] = true
		if want := reflect.TypeOf(s.Desc.HandlerType); want != nil && want.Kind() == reflect.Pointer {
			want = want.Elem()
			fault(want.Kind() == reflect.Interface && !reflect.TypeOf(s.Impl).Implements(want),
				"%T does not implement %v, which service %s requires", s.Impl, want, s.Desc.ServiceName)
		}
	}
	return errors.Join(errs...)
}
