using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>Agents that together make every request of version 1 of the gateway protocol, which later versions have too. Their outputs show what the requests did.</summary>
internal sealed class Version1Agents(Transcript transcript)
{
    private static readonly string[] ToolOptions =
    [
        "scope",
        "major",
        "mostCalls",
        "timeoutMs",
        "oncePerMs",
        "settleTimeMs",
        "keyGoodForMs",
        "verifiedWithinMs",
        "backend",
        "mostCostUsd",
        "tier",
        "policy",
    ];

    private static readonly string[] ErrorKinds =
    [
        "permanent",
        "transient",
        "input",
        "value",
        "status",
        "connect",
        "broken",
        "timeout",
        "notStarted",
        "unknown",
    ];

    private readonly ConcurrentQueue<string> undone = new();

    /// <summary>What the compensations and the clean-ups were given.</summary>
    public IReadOnlyList<string> Undone => [.. undone];

    /// <summary>Completes when the task <c>block</c> is inside its call.</summary>
    public TaskCompletionSource Blocked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static JsonObject Hello(string token, int version) =>
        JsonNode
            .Parse(
                $$"""
                {
                  "protocol": {{version}}, "token": "{{token}}", "sdk": "compatibility 0.5",
                  "agents": [{
                    "contract": "tour.v1", "inputSchema": { "type": "object", "properties": { "task": { "type": "string" } }, "required": ["task"] },
                    "outputSchema": { "type": "string" }, "compensates": true, "cleansUp": true, "concurrency": 4, "definition": "second",
                    "continuesFrom": ["first"], "retryUnknown": false, "keepModelAnswers": true, "keepPrompts": true, "waitInPlaceMs": 100,
                    "owner": "shop", "contact": "shop@example.org", "purpose": "Makes every request.", "tools": { "reserve": "keyed" }
                  }],
                  "backends": [{ "name": "bank", "maxConcurrency": 4, "callsPerMinute": 6000, "tokensPerMinute": 1000000 }]
                }
                """
            )!
            .AsObject();

    public async Task<object> RunAsync(ProgramScope scope)
    {
        var start = scope.Opening;
        if (!start.GetProperty("method").ValueEquals("execute"))
        {
            undone.Enqueue(
                start.TryGetProperty("effects", out var effects)
                    ? string.Concat(effects.EnumerateArray().Select(one => $"{one.GetProperty("tool")} {one.GetProperty("result")}"))
                    : $"{start.GetProperty("output")}"
            );
            return new { };
        }
        var task = start.GetProperty("input").GetProperty("task").GetString();
        if (task == "refuse")
            return new
            {
                error = new
                {
                    kind = "permanent",
                    type = "Refusal",
                    message = "No.",
                    traceback = "line 1",
                    code = "NON_RETRYABLE",
                },
            };
        var results = await (
            task switch
            {
                "call" => CallAsync(scope),
                "wait" => WaitAsync(scope),
                "fail" => FailAsync(scope),
                "book" => BookAsync(scope),
                "count" => CountAsync(scope),
                "block" => BlockAsync(scope),
                "talk" => TalkAsync(scope),
                _ => Task.FromResult<object?[]>([task]),
            }
        );
        return new { value = string.Join(' ', results) };
    }

    public static ScopeCode Returns(object value) => _ => Task.FromResult<object>(new { value });

    private static ScopeCode Fails(string kind) =>
        _ =>
            Task.FromResult<object>(
                new
                {
                    error = new
                    {
                        kind,
                        type = "Error",
                        message = "Failed.",
                        status = 404,
                        retryAfterMs = 0,
                    },
                }
            );

    private static async Task<object?[]> CallAsync(ProgramScope scope)
    {
        foreach (var op in (string[])["now", "uuid", "random", "budget"])
            await scope.AskAsync(op);
        await scope.AskAsync("key", new { tool = "mail", scope = (string[])["a"] });
        scope.After = scope.Add("branch", new { name = "left" });
        var read = await scope.AskAsync("read", new { tool = new { name = "look", @class = "pure" }, args = new { } }, Returns("found"));
        var paid = await scope.AskAsync(
            "effect",
            new
            {
                tool = new { name = "pay", @class = "irreversible" },
                args = new { cents = 5 },
                decision = false,
            },
            call =>
            {
                call.Add("spent", new { usd = 0.5, tokens = 7 });
                return Returns("paid")(call);
            }
        );
        var probed = await scope.AskAsync(
            "effect",
            new
            {
                tool = new
                {
                    name = "ship",
                    @class = "probed",
                    settleTimeMs = 0,
                },
                args = new { },
                probe = true,
            },
            Fails("broken"),
            Returns(new { outcome = "happened", result = "shipped" })
        );
        var used = await scope.AskAsync(
            "tool",
            new { tool = new { name = "mail", @class = "idempotent" }, args = new { } },
            Returns("sent")
        );
        var approval = new
        {
            needed = true,
            assignee = "finance",
            @default = new { afterMs = 60_000, answer = false },
        };
        var rejected = await scope.AskAsync(
            "tool",
            new
            {
                tool = new { name = "refund", @class = "keyed" },
                args = new { },
                approval,
            }
        );
        var whole = await ModelAsync(scope, "chat", """{"model":"m","messages":[{"role":"user","content":"a"}]}""");
        await ModelAsync(scope, "responses", """{"model":"m","input":"b"}""");
        await ModelAsync(scope, "messages", """{"model":"m","max_tokens":9,"stream":true,"messages":[{"role":"user","content":"c"}]}""");
        scope.Add("publish", new { text = "Done.", name = "text" });
        scope.Add("progress", new { percent = 50, note = "half" });
        scope.Add("emit", new { @event = "Shop:Paid", message = new { cents = 5 } });
        var reply = JsonElement.Parse($"{whole.GetProperty("body")}").GetProperty("choices")[0].GetProperty("message");
        var function = reply.GetProperty("tool_calls")[0].GetProperty("function");
        return
        [
            read,
            paid,
            probed,
            used.GetProperty("value"),
            rejected.GetProperty("text").ValueKind,
            reply.GetProperty("content"),
            function.GetProperty("name"),
        ];
    }

    private static Task<JsonElement> ModelAsync(ProgramScope scope, string format, string body) =>
        scope.AskAsync(
            "model",
            new
            {
                backend = "shop",
                format,
                body,
                headers = new JsonObject { ["anthropic-version"] = "2023-06-01" },
            }
        );

    private static async Task<object?[]> WaitAsync(ProgramScope scope)
    {
        var (schema, fallback) = (new { type = "string" }, new { afterMs = 60_000, answer = "default" });
        var answer = await scope.AskAsync(
            "ask",
            new
            {
                name = "city",
                text = "Where?",
                schema,
                subject = 17,
                assignee = "dispatch",
            }
        );
        var assumed = await scope.AskAsync(
            "ask",
            new
            {
                name = "street",
                text = "Which?",
                schema,
                @default = fallback,
            }
        );
        var note = await scope.AskAsync(
            "receive",
            new
            {
                name = "note",
                key = "first",
                timeoutMs = 3_600_000,
            }
        );
        await scope.AskAsync(
            "send",
            new
            {
                runId = scope.Opening.GetProperty("runId"),
                name = "echo",
                payload = "own",
                messageId = "m1",
            }
        );
        var echo = await scope.AskAsync("receive", new { name = "echo", timeoutMs = 60_000 });
        var child = await scope.AskAsync(
            "child",
            new
            {
                name = "first",
                contract = "tour.v1",
                input = new { task = "child" },
            }
        );
        await scope.AskAsync("sleep", new { ms = 60_000 });

        var before = scope.After;
        var limit = scope.After = scope.Add("timeout", new { name = "limit", ms = 60_000 });
        var sleep = scope.Add("sleep", new { ms = 3_600_000 });
        var first = (await scope.NextAsync()).GetProperty("request").GetInt32();
        scope.After = before;
        scope.Add("cancel", new { target = sleep });
        return [answer, assumed, note.GetProperty("payload"), echo.GetProperty("payload"), child, first == limit ? "late" : "in-time"];
    }

    /// <summary>Notes the code with which each kind of error comes back, and each option whose value the gateway checks.</summary>
    private async Task<object?[]> FailAsync(ProgramScope scope)
    {
        foreach (var kind in ErrorKinds)
        {
            scope.Add(
                "read",
                new
                {
                    tool = new
                    {
                        name = kind.ToLowerInvariant(),
                        @class = "pure",
                        mostCalls = 1,
                    },
                    args = new { },
                },
                Fails(kind)
            );
            transcript.Add($"program request return.error.kind = {kind} code", $"{(await CatchAsync(scope)).GetProperty("code")}");
        }
        foreach (var option in ToolOptions)
        {
            var tool = new JsonObject
            {
                ["name"] = option.ToLowerInvariant(),
                ["class"] = "keyed",
                [option] = new JsonObject(),
            };
            scope.Add("effect", new { tool, args = new { } }, Returns("done"), isListed: false);
            if ((await scope.NextAsync()).TryGetProperty("error", out var error) && error.GetProperty("kind").ValueEquals("invalid"))
                transcript.Add($"program option tool.{option}", "is read");
        }
        scope.Add(
            "child",
            new
            {
                name = "refused",
                contract = "tour.v1",
                input = new { task = "refuse" },
            }
        );
        return [(await CatchAsync(scope)).GetProperty("status")];
    }

    private static async Task<JsonElement> CatchAsync(ProgramScope scope)
    {
        var error = (await scope.NextAsync()).GetProperty("error");
        scope.Add("missing", new { what = "a part", @ref = error.GetProperty("ref") });
        return error;
    }

    private static async Task<object?[]> BookAsync(ProgramScope scope)
    {
        await scope.AskAsync("effect", new { tool = new { name = "reserve", @class = "keyed" }, args = new { } }, Returns("12A"));
        return
        [
            await scope.AskAsync(
                "ask",
                new
                {
                    name = "confirm",
                    text = "Book?",
                    schema = new { type = "boolean" },
                }
            ),
        ];
    }

    private static async Task<object?[]> CountAsync(ProgramScope scope)
    {
        scope.Add("set", new { name = "count/a", value = 17 });
        return [await scope.AskAsync("record", new { name = "count/a" })];
    }

    private async Task<object?[]> BlockAsync(ProgramScope scope) =>
        [
            await scope.AskAsync(
                "read",
                new { tool = new { name = "slow", @class = "pure" }, args = new { } },
                async call =>
                {
                    Blocked.TrySetResult();
                    await call.Aborted.Task;
                    return await Fails("cancelled")(call);
                }
            ),
        ];

    /// <summary>Returns the turn's number, the state, and the first and the last item of the history. It keeps one item, and adds another.</summary>
    private static async Task<object?[]> TalkAsync(ProgramScope scope)
    {
        var conversation = scope.Opening.GetProperty("conversation");
        var (turn, history) = (conversation.GetProperty("turn"), conversation.GetProperty("history").EnumerateArray().ToList());
        if (conversation.GetProperty("interrupted").GetArrayLength() > 0)
            scope.Add("interrupted", new { texts = (string[])["cut"] });
        var state = await scope.AskAsync("state");
        scope.Add("setState", new { value = turn });
        scope.Add("history", new { keep = 1, items = new[] { new { role = "assistant", content = $"reply-{turn}" } } });
        return [turn, state.GetRawText(), history.Count, history[0].GetProperty("content"), history[^1].GetProperty("content")];
    }
}
