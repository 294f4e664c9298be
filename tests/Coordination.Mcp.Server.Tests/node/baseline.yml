# Scenarios and checks of @modelcontextprotocol/conformance that do not apply to this server. The suite fails if another one
# fails, or if one of these passes. An entry with a colon excuses only that check of its scenario.
server:
  # The server offers tools only, and declares no other capability.
  - completion-complete # no completions
  - prompts-list # no prompts
  - prompts-get-simple # no prompts
  - prompts-get-with-args # no prompts
  - prompts-get-embedded-resource # no prompts
  - prompts-get-with-image # no prompts
  - caching:sep-2549-prompts-list-caching-hints # no prompts
  - input-required-result-non-tool-request # no prompts
  - resources-list # no resources
  - resources-read-text # no resources
  - resources-read-binary # no resources
  - resources-templates-read # no resources
  - resources-subscribe # no resources
  - resources-unsubscribe # no resources
  - sep-2164-resource-not-found # no resources
  - caching:sep-2549-resources-list-caching-hints # no resources
  - caching:sep-2549-resources-templates-list-caching-hints # no resources

  # The output of a run is JSON.
  - tools-call-image # no image content
  - tools-call-audio # no audio content
  - tools-call-embedded-resource # no embedded resources
  - tools-call-mixed-content # no image content or embedded resources

  # A run outlives its request, so the server sends nothing but the response on the request's stream.
  - tools-call-with-logging # no log notifications
  - tools-call-with-progress # no progress notifications
  - tools-call-sampling # agents call their own models
  - tools-call-elicitation # questions go through tasks or the monitor
  - elicitation-sep1034-defaults # questions go through tasks or the monitor
  - elicitation-sep1330-enums # questions go through tasks or the monitor
  - server-sse-polling # no sessions or resumable streams: a client repeats the call with its request key
  - server-sse-multiple-streams:server-sse-multiple-streams-session # no sessions

  # A tool never asks for input before its run starts. Its questions are input requests of the task (tasks-mrtr-input).
  - input-required-result-basic-elicitation # no input without a task
  - input-required-result-basic-sampling # no input without a task
  - input-required-result-basic-list-roots # no input without a task
  - input-required-result-request-state # no input without a task
  - input-required-result-multiple-input-requests # no input without a task
  - input-required-result-multi-round # no input without a task
  - input-required-result-missing-input-response # no input without a task
  - input-required-result-result-type # no input without a task
  - input-required-result-tampered-state # no input without a task
  - input-required-result-capability-check # no input without a task
  - input-required-result-ignore-extra-params # no input without a task
  - tasks-mrtr-composition # no input before a task

  # These need a kind of tool that an operator cannot list.
  - tasks-lifecycle:sep-2663-tasks-get-status-failed # a failed run is a tool error, never a protocol error
  - tasks-required-task-error # no tool requires tasks: other clients get a handle
  - server-stateless:sep-2575-server-rejects-undeclared-capability # no tool requires a client capability
  - server-stateless:sep-2575-missing-capability-http-400 # no tool requires a client capability
  - http-custom-header-server-validation # no tool mirrors arguments in headers (x-mcp-header)
  - json-schema-2020-12 # the tools file refuses keywords that the server does not enforce, such as allOf and if
