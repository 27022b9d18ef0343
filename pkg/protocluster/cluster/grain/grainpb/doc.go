// Package grainpb registers the options of protocluster/grain.proto, such as (protocluster.internal).
// Generated code imports it, and applications don't need to.
package grainpb
