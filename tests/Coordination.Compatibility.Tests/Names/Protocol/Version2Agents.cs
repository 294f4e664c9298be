using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>An agent and voters that make the requests which version 2 of the gateway protocol has added to <see cref="Version1Agents"/>.</summary>
internal sealed class Version2Agents(Transcript transcript)
{
    public const string Consensus = """
        {
          "voters": [{ "name": "north", "family": "a" }, { "name": "south", "family": "b" }, { "name": "west", "family": "c" }],
          "policies": [{ "name": "trips", "domain": "travel", "voters": ["north", "south", "west"] }]
        }
        """;

    private const string Callee = """ "contract": "trip.v1", "agentType": "guide" """;
    private const string Chat =
        """ "backend": "shop", "format": "chat", "body": "{\"model\":\"m\",\"messages\":[{\"role\":\"user\",\"content\":\"a\"}]}" """;

    private readonly ConcurrentQueue<string> undone = new();

    /// <summary>The result of the effect and the key that each call of an undo was given.</summary>
    public IReadOnlyList<string> Undone => [.. undone];

    public static JsonObject Hello(string token) =>
        Json(
            $$"""
            "protocol": 2, "token": "{{token}}", "sdk": "compatibility 0.6", "defaults": "0.6", "knownDefaults": ["0.5", "0.6"],
            "agents": [{
              {{Callee}}, "undo": { "reserve": "keyed" }, "calls": { "depth": 3, "runs": 20 }, "mcp": ["archive"], "contained": true, "unguarded": ["look"]
            }],
            "voters": [{ "contract": "north.v1" }, { "contract": "south.v1" }, { "contract": "west.v1" }]
            """
        );

    /// <summary>Returns the members of a request or a test's operation that starts a task.</summary>
    public static JsonObject Run(string task, string more = "") => Json($$"""{{Callee}}, "input": { "task": "{{task}}" }, {{more}}""");

    public static JsonObject Json(string members) =>
        JsonNode.Parse($"{{{members}}}", documentOptions: new() { AllowTrailingCommas = true })!.AsObject();

    public async Task<object> RunAsync(ProgramScope scope)
    {
        var start = scope.Opening;
        if (start.GetProperty("method").ValueEquals("vote"))
            return Vote(start);
        if (start.GetProperty("method").ValueEquals("undo"))
            return new { value = await scope.AskAsync("undo", call: UndoAsync) };
        var task = start.GetProperty("input").GetProperty("task").GetString();
        if (task is "unrecordable" or "propagate")
        {
            var outcome =
                task == "propagate"
                    ? """ "error": { "kind": "permanent", "message": "It is closed." } """
                    : """ "unrecordable": "It is a socket.", "randomKey": false, "resent": false """;
            scope.Add("effect", Effect("measure"), _ => Task.FromResult<object>(Json(outcome)));
            return new { error = new { kind = "permanent", @ref = (await ErrorAsync(scope)).GetProperty("ref") } };
        }
        var results = await (
            task switch
            {
                "guard" => GuardAsync(scope),
                "model" => ModelAsync(scope),
                "mcp" => McpAsync(scope),
                "runs" => RunsAsync(scope),
                "check" => CheckAsync(scope),
                "lose" => LoseAsync(scope),
                "whole" => Task.FromResult<object?[]>([start.GetProperty("input").GetProperty("task")]),
                _ => Task.FromResult<object?[]>([
                    start.GetProperty("caller").GetProperty("subject"),
                    start.GetProperty("requestBody").GetProperty("page"),
                ]),
            }
        );
        return new { value = string.Join(' ', results) };
    }

    private static JsonObject Effect(string name, string options = "", int cents = 5) =>
        Json($$""" "tool": { "name": "{{name}}", "class": "keyed", {{options}} }, "args": { "cents": {{cents}} } """);

    private static ScopeCode Returns(object value) => Version1Agents.Returns(value);

    private static async Task<JsonElement> ErrorAsync(ProgramScope scope) =>
        await scope.NextAsync() is var message && message.TryGetProperty("error", out var error)
            ? error
            : throw new InvalidOperationException($"The request has not failed: {message}");

    /// <summary>The gateway refuses a vote with an unknown member. This voter has no right to veto, so its veto is only an objection.</summary>
    private static object Vote(JsonElement start)
    {
        var vote = Json(""" "confidence": 0.9, "rationale": "It is near.", "evidence": ["map"] """);
        vote["choice"] = start
            .GetProperty("question")
            .GetProperty("options")
            .EnumerateArray()
            .Single(one => one.ValueEquals("go"))
            .GetString();
        vote["model"] = start.GetProperty("contract").GetString();
        if (start.GetProperty("contract").ValueEquals("west.v1"))
            vote["veto"] = Json(""" "reason": "It is late.", "evidence": "map" """);
        return new { value = vote };
    }

    private Task<object> UndoAsync(ProgramScope call)
    {
        transcript.Add("gateway value of undo", call.Opening.GetProperty("value"));
        undone.Enqueue($"{call.Opening.GetProperty("value").GetProperty("result")} {call.Opening.GetProperty("key")}");
        return Task.FromResult<object>(new { });
    }

    /// <summary>Uses facts, guards, the options for repeats, and the description of a function's exception.</summary>
    private static async Task<object?[]> GuardAsync(ProgramScope scope)
    {
        const string Covered = """ "requires": { "kind": "order", "atMost": { "cents": "/cents" }, "otherwise": "refuse" } """;
        var found = new { order = new { cents = 5 } };
        scope.Add("trust", new { kind = "customer", value = new { id = "ada" } });
        await scope.AskAsync(
            "read",
            Json(
                """
                "tool": { "name": "orders", "class": "pure", "requires": { "kind": "customer", "equal": { "id": "/id" } }, "trusts": { "order": "/order" } },
                "args": { "id": "ada", "limit": 10 }, "identity": { "id": "ada" }
                """
            ),
            Returns(found)
        );
        scope.Add("result", new { target = scope.After, value = found });
        List<object?> results = [await scope.AskAsync("effect", Effect("refund", Covered), Returns("refunded"))];
        scope.Add("effect", Effect("refund", Covered, cents: 6), Returns("refunded"));
        results.Add((await ErrorAsync(scope)).GetProperty("code"));
        foreach (var month in (string[])["may", "june"])
        {
            results.Add(await scope.AskAsync("effect", Effect("rent", $""" "key": "{month}" """), Returns(month)));
            results.Add(await scope.AskAsync("effect", Effect("sign", """ "once": true """), Returns(month)));
        }
        var declined = Json(
            """ "error": { "kind": "status", "status": 402, "message": "No.", "otherRequests": [], "thrown": { "name": "Declined" } } """
        );
        scope.Add("effect", Effect("card"), _ => Task.FromResult<object>(declined));
        return [.. results, (await ErrorAsync(scope)).GetProperty("thrown").GetProperty("name")];
    }

    private async Task<object?[]> ModelAsync(ProgramScope scope)
    {
        List<object?> results = [];
        foreach (var format in (string[])["embeddings", "responsesTokens", "messagesTokens"])
        {
            var body =
                format == "messagesTokens"
                    ? """{"model":"m","messages":[{"role":"user","content":"a"}]}"""
                    : """{"model":"m","input":"a"}""";
            var answer = JsonElement.Parse(
                $"{(await scope.AskAsync("model", new { backend = "shop", format, body })).GetProperty("body")}"
            );
            results.Add(
                answer.TryGetProperty("data", out var data)
                    ? data[0].GetProperty("embedding").GetArrayLength()
                    : answer.GetProperty("input_tokens")
            );
        }

        // The agent is contained, so it may offer only these two tools.
        var offer = Json(
            $$"""{{Chat}}, "query": "beta=true", "timeoutMs": 60000, "wrappedTools": ["refund"], "guardedTools": ["refund"]"""
        );
        offer["body"] = """
            {"model":"m","stream":true,"messages":[{"role":"user","content":"a"}],
             "tools":[{"type":"function","function":{"name":"refund"}},{"type":"function","function":{"name":"look"}}]}
            """;
        await scope.AskAsync("model", offer);
        scope.Add("close", new { target = scope.After });
        scope.Add("model", Json(Chat));
        var thrown = (await ErrorAsync(scope)).GetProperty("thrown");
        transcript.Add("gateway thrown of model", thrown);
        results.Add(thrown.GetProperty("provider").GetProperty("status"));
        foreach (var option in (string[])["query", "deployment", "timeoutMs"])
            await NoteIfReadAsync(scope, option);
        return [.. results];
    }

    private async Task<object?[]> McpAsync(ProgramScope scope)
    {
        const string Search = """ "server": "archive", "tool": "search", "args": {} """;
        var tools = await scope.AskAsync("mcpTools", new { server = "archive" });
        var result = await scope.AskAsync("mcp", Json($"""{Search}, "repetition": 1, "decision": false"""));
        transcript.Add("gateway value of mcpTools", tools, "parameters");
        transcript.Add("gateway value of mcp", result, "content");
        var text = await scope.AskAsync("mcp", Json($$"""{{Search}}, "forModel": true, "approval": { "needed": false }"""));
        return [tools[0].GetProperty("tool"), result.GetProperty("text"), text];
    }

    /// <summary>The gateway refuses an unknown setting.</summary>
    private static async Task<object?[]> RunsAsync(ProgramScope scope)
    {
        var child = await scope.AskAsync(
            "child",
            Run(
                "whole",
                """
                "name": "first", "wholeInput": { "task": "whole", "days": 2 }, "outputSchemas": [{ "type": "string" }],
                "settings": {
                  "locks": ["trip/lock"], "records": ["trip/record"], "holdMs": 600000, "deadlineMs": 3600000, "timeoutMs": 60000,
                  "budget": { "usd": 1, "tokens": 1000, "whenUsedUp": "fail", "strict": false },
                  "retry": { "maxAttempts": 2, "baseDelayMs": 100, "maxDelayMs": 1000 }, "compensate": true, "pivot": false,
                  "decision": {
                    "policy": "trips", "question": "Go?", "allow": "go", "others": ["stay"], "safeOption": "stay", "tier": "T1",
                    "flags": ["far"], "evidence": ["map"]
                  }
                }
                """
            )
        );
        var started = await scope.AskAsync(
            "start",
            Run("whole", """ "wholeInput": { "task": "whole" }, "settings": { "timeoutMs": 60000 }, "detached": true, "key": "next" """)
        );
        var vote = await scope.AskAsync(
            "vote",
            Json(""" "name": "again", "policy": "trips", "question": "Go?", "options": ["go", "stay"], "subject": { "days": 2 } """)
        );
        return [child, started.TryGetGuid(out _), vote.GetProperty("option")];
    }

    /// <summary>Saves a checkpoint, and refuses the first answer and the first message.</summary>
    private static async Task<object?[]> CheckAsync(ProgramScope scope)
    {
        if ((await scope.AskAsync("kept", new { name = "stage" })).ValueKind == JsonValueKind.Null)
            await scope.AskAsync("keep", new { name = "stage", value = "kept" });
        scope.Add("show", new { name = "stage", value = "asking" });
        var answer = await scope.AskAsync(
            "ask",
            Json(""" "name": "city", "text": "Where?", "schema": { "type": "string" }, "check": true """),
            Check
        );
        var note = await scope.AskAsync("receive", Json(""" "name": "note", "timeoutMs": 3600000, "check": true """), Check);
        return [answer, note.GetProperty("payload"), (await scope.AskAsync("kept", new { name = "stage" })).GetProperty("value")];

        static Task<object> Check(ProgramScope call) =>
            Returns(new { fault = call.Opening.GetProperty("value").ValueEquals("wrong") ? "It is wrong." : null })(call);
    }

    /// <summary>Reports lost state after an effect, so that the step fails at its next one, and the first is undone.</summary>
    private static async Task<object?[]> LoseAsync(ProgramScope scope)
    {
        await scope.AskAsync("effect", Effect("reserve"), Returns("12A"));
        scope.Add("unrecorded", new { problem = "A list was changed.", isLost = true });
        return [await scope.AskAsync("effect", Effect("pay"), Returns("paid"))];
    }

    /// <summary>Gives a member of <c>model</c> a value of the wrong type, which the gateway refuses only if it reads the member.</summary>
    private async Task NoteIfReadAsync(ProgramScope scope, string member)
    {
        var request = Json(Chat);
        request[member] = new JsonObject();
        scope.Add("model", request, isListed: false);
        if ((await ErrorAsync(scope)).GetProperty("kind").ValueEquals("invalid"))
            transcript.Add($"program option model.{member}", "is read");
    }
}
