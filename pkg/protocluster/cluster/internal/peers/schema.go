package peers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// Members with different versions of a service can work together as long as they agree on
// the methods and fields that both define. A joining member compares its services with
// those of a few other members and logs a warning if they conflict.

const (
	schemaMembers = 5               // maximum number of members to compare each kind with
	schemaTimeout = 5 * time.Second // timeout for one member's reply
	schemaTerms   = 2000            // maximum number of terms per kind
	schemaDepth   = 6               // maximum nesting depth of messages
)

// SchemaCheck compares the services of this member's typed grains with those of other members.
type SchemaCheck struct {
	Config
	Services map[string]protoreflect.ServiceDescriptor // by kind
}

// Of returns the schemas of those of the given kinds that this member hosts.
func (c *SchemaCheck) Of(kinds []string) *clusterpb.ContractReply {
	reply := &clusterpb.ContractReply{Kinds: map[string]*clusterpb.Contract{}}
	for _, name := range kinds {
		if service := c.Services[name]; service != nil {
			reply.Kinds[name] = &clusterpb.Contract{Terms: schemaOf(service)}
		}
	}
	return reply
}

// Compare warns about members whose services are incompatible with this
// member's. All joining members ask the same few members, which reveals a conflict
// without a connection to every member.
func (c *SchemaCheck) Compare(ctx context.Context) {
	asked := make(map[string]int) // number of members asked, by kind
	for name := range c.Services {
		asked[name] = 0
	}
	for _, m := range c.Roster.View().Members {
		common := slices.DeleteFunc(slices.Sorted(maps.Keys(asked)), func(kind string) bool {
			return !slices.Contains(m.Kinds, kind) || asked[kind] >= schemaMembers
		})
		if m.ID == c.Roster.Self().ID || len(common) == 0 {
			continue
		}
		within, cancel := context.WithTimeout(ctx, schemaTimeout)
		to, request := roster.Endpoint(m.Address), peermsg.GetSchemas(common)
		reply, err := actor.Ask[*clusterpb.ContractReply](within, c.System, to, request)
		cancel()
		if err != nil {
			continue
		}
		for _, kind := range common {
			asked[kind]++
			if breaks := schemaConflicts(schemaOf(c.Services[kind]), reply.GetKinds()[kind].GetTerms()); len(breaks) > 0 {
				c.System.Logger().Warn("cluster: another member has an incompatible version of a service, so calls may fail; "+
					"give changed methods a new name and changed fields a new number", "kind", kind, "member", m.ID, "address", m.Address,
					"conflicts", strings.Join(breaks, "; "))
			}
		}
	}
}

// schemaConflicts describes the terms that both schemas define differently.
func schemaConflicts(here, there map[string]string) (breaks []string) {
	for _, key := range slices.Sorted(maps.Keys(here)) {
		if other, both := there[key]; both && other != here[key] {
			breaks = append(breaks, fmt.Sprintf("%s %s here, but %s there", key, here[key], other))
		}
	}
	return breaks
}

// schemaOf returns what callers of a service depend on: the message types of each
// method and the encoding of their fields. Members compare the resulting strings, so they
// must not change.
func schemaOf(service protoreflect.ServiceDescriptor) map[string]string {
	terms := map[string]string{}
	for i := range service.Methods().Len() {
		m := service.Methods().Get(i)
		returns := "returns"
		if m.IsStreamingServer() {
			returns = "returns a stream of"
		}
		terms[grainoptions.Method(m)] = fmt.Sprintf("takes %s and %s %s",
			grainoptions.Message(m.Input()), returns, grainoptions.Message(m.Output()))
		for _, message := range []protoreflect.MessageDescriptor{m.Input(), m.Output()} {
			addFields(terms, grainoptions.Message(message)+" field ", message, schemaDepth)
		}
	}
	return terms
}

// addFields adds a term for each field of message, keyed by field number.
func addFields(terms map[string]string, prefix string, message protoreflect.MessageDescriptor, depth int) {
	for i := range message.Fields().Len() {
		f := message.Fields().Get(i)
		key := prefix + strconv.Itoa(int(f.Number()))
		if _, known := terms[key]; known || len(terms) >= schemaTerms {
			return
		}
		terms[key] = "is " + encodingOf(f)
		if f.Message() != nil && depth > 1 {
			addFields(terms, key+".", f.Message(), depth-1)
		}
	}
}

// encodingOf returns a name for the encoding of f. Wire-compatible types have the same
// name.
func encodingOf(f protoreflect.FieldDescriptor) string {
	encoding := f.Kind().String()
	switch f.Kind() {
	case protoreflect.BoolKind, protoreflect.EnumKind, protoreflect.Int32Kind, protoreflect.Int64Kind,
		protoreflect.Uint32Kind, protoreflect.Uint64Kind:
		encoding = "number"
	case protoreflect.Sint32Kind, protoreflect.Sint64Kind:
		encoding = "signed number"
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind:
		encoding = "fixed32"
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind:
		encoding = "fixed64"
	case protoreflect.StringKind, protoreflect.BytesKind:
		encoding = "string"
	}
	if f.IsList() || f.IsMap() {
		return "repeated " + encoding
	}
	return encoding
}
