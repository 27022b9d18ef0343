# The Connect conformance suite, with a grain behind the gateway as the server under test.

# CONFORMANCE holds extra flags for the suite's runner, as in CONFORMANCE='--trace --run "Errors/**"'.
CONFORMANCE ?=

.PHONY: conformance
conformance: ## Run the Connect conformance suite against the gateway
	@$(PROGRESS) 'Building the conformance suite' $(GO) build -C tools/conformance -v -o $(ABS_BIN)/ . tool
	$(BIN)/connectconformance --mode server --conf tools/conformance/config.yaml \
		--known-failing @tools/conformance/known-failing.txt --known-flaky @tools/conformance/known-flaky.txt \
		$(CONFORMANCE) -- $(BIN)/conformance
	$(BIN)/connectconformance --mode server --conf tools/conformance/config.yaml \
		--test-file tools/conformance/timeouts.yaml -- $(BIN)/conformance \
		$(if $(MISSED_DEADLINES),|| echo 'a case in timeouts.yaml failed' >>"$$MISSED_DEADLINES")
