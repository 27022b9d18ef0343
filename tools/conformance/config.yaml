# The features that the gateway has. The suite skips the cases for all others: client and
# bidirectional streams, gRPC-Web, HTTP/3, JSON over gRPC, and compression other than gzip.
features:
  versions: [HTTP_VERSION_1, HTTP_VERSION_2]
  protocols: [PROTOCOL_CONNECT, PROTOCOL_GRPC]
  codecs: [CODEC_PROTO, CODEC_JSON]
  compressions: [COMPRESSION_IDENTITY, COMPRESSION_GZIP]
  streamTypes: [STREAM_TYPE_UNARY, STREAM_TYPE_SERVER_STREAM]
  supportsH2c: true
  supportsTls: true
  supportsTlsClientCerts: true
  supportsConnectGet: true
  supportsMessageReceiveLimit: true
excludeCases:
  - protocol: PROTOCOL_GRPC
    codec: CODEC_JSON
