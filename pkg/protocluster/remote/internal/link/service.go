package link

import (
	"errors"
	"fmt"
	"reflect"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

// A Service is an additional gRPC service that a node serves on its own port, beside the connections of other nodes. Package remote
// creates one for each WithService option.
type Service struct {
	Desc *grpc.ServiceDesc // from the generated code
	Impl any               // implements Desc.HandlerType
}

// CheckServices returns an error that lists all problems with services. Package remote calls it when it validates its configuration,
// because gRPC exits the program if an invalid service is registered.
func CheckServices(services []Service) error {
	var errs []error
	taken := map[string]bool{remotepb.Remote_ServiceDesc.ServiceName: true}
	for _, s := range services {
		if s.Desc == nil || s.Impl == nil {
			errs = append(errs, errors.New("remote: a service has no description or no implementation; see WithService"))
			continue
		}

		name := s.Desc.ServiceName
		if taken[name] {
			errs = append(errs, fmt.Errorf("remote: two services are named %s", name))
		}
		taken[name] = true

		// In generated code, HandlerType is a nil pointer to the interface that the service must implement.
		if handlerType := reflect.TypeOf(s.Desc.HandlerType); handlerType != nil && handlerType.Kind() == reflect.Pointer {
			want := handlerType.Elem()
			if want.Kind() == reflect.Interface && !reflect.TypeOf(s.Impl).Implements(want) {
				errs = append(errs, fmt.Errorf("remote: %T does not implement %v, which service %s requires", s.Impl, want, name))
			}
		}
	}
	return errors.Join(errs...)
}
