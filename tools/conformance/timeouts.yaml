# The suite's unary timeout case, without the client's own deadline. See known-flaky.txt.
name: Server Timeouts
mode: TEST_MODE_SERVER
relevantProtocols: [PROTOCOL_CONNECT]
relevantCodecs: [CODEC_JSON]
relevantCompressions: [COMPRESSION_IDENTITY]
testCases:
- request:
    testName: unary
    streamType: STREAM_TYPE_UNARY
    requestMessages:
    - "@type": type.googleapis.com/connectrpc.conformance.v1.UnaryRequest
    rawRequest:
      verb: POST
      uri: /connectrpc.conformance.v1.ConformanceService/Unary
      headers:
      - {name: content-type, value: [application/json]}
      - {name: connect-timeout-ms, value: ["200"]}
      unary:
        text: '{"responseDefinition":{"responseData":"dGVzdA==","responseDelayMs":1500}}'
  expectedResponse:
    error:
      code: CODE_DEADLINE_EXCEEDED
