// Package actorpb provides a protobuf message for [actor.PID], so that an application's
// own messages can refer to actors.
//
// Add this package's proto directory to the protobuf compiler's include path, and import
// the message:
//
//	import "protocluster/actor/pid.proto";
//
//	message Subscribe {
//	  protocluster.actor.PID subscriber = 1;
//	}
//
// Convert with [NewPID] and [PID.AsPID].
package actorpb
