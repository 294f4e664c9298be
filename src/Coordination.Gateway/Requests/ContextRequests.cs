using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway;

/// <summary>Makes the requests that are calls of <see cref="AgentContext"/>. No <c>async</c> method lies between them and the context, so each advances its flow.</summary>
internal sealed class ContextRequests : IRequestHandler
{
    public bool TryMake(RemoteRequest request)
    {
        if (TryMakeOneWay(request))
        {
            return true;
        }

        try
        {
            return TryAnswer(request) || TryAwait(request) || RunRequests.TryAwait(request);
        }
        catch (Exception refusal)
        {
            request.Await(Task.FromException<object?>(refusal), value => value);
            return true;
        }
    }

    private static bool TryMakeOneWay(RemoteRequest request)
    {
        var (context, json, execution) = (request.Context, request.Json, request.Execution);
        switch (request.Op)
        {
            case "branch":
                // The program leaves a branch by naming an earlier flow.
                _ = context.Branch(json.Text("name"));
                return true;
            case "publish":
                context.Publish(json.Text("text"), json.TextOrNull("name") ?? "text");
                return true;
            case "progress":
                Report(context, json.Count("percent"), json.TextOrNull("note"));
                return true;
            case "emit":
                context.Emit(json.Text("event"), json.Value("message").Clone());
                return true;
            case "show":
                context.Show(json.Text("name"), json.Value("value").Clone());
                return true;
            case "trust":
                context.Trust(json.Text("kind"), json.Value("value"));
                return true;
            case "result":
                RemoteFacts.Of(execution).Take(request);
                return true;
            case "missing":
                context.Missing(json.Text("what"), execution.Errors.Referenced(json) as EffectFailure);
                return true;
            case "accept":
                context.AcceptStandingActs(json.Text("name"));
                return true;
            case "set":
                context.Record<JsonElement?>(json.Text("name")).Set(json.Member("value"));
                return true;
            case "unrecorded" when json.Flag("isRefused"):
                context.Suspension.Raise(new OutsideCallException(Text.Bounded(json.Text("problem"), 500)));
                return true;
            case "unrecorded" when json.Flag("isSkipped"):
                context.Session.ReportDivergence(Text.Bounded(json.Text("problem"), 500));
                return true;
            case "unrecorded" when json.Flag("isLost"):
                context.Session.Unrecorded.Changed(json.Text("problem"));
                return true;
            case "unrecorded":
                context.Session.Unrecorded.Repeated(json.Text("problem"));
                return true;
            case "spent":
                context.Spent(json.Amount("usd") ?? 0, json.Number("tokens") ?? 0);
                return true;
            default:
                return false;
        }
    }

    private static bool TryAnswer(RemoteRequest request)
    {
        var (context, json) = (request.Context, request.Json);
        object? value = request.Op switch
        {
            "now" => context.Now(),
            "uuid" => context.NewId(),
            "random" => context.NextRandom(),
            "record" => context.Record<JsonElement?>(json.Text("name")).Value ?? JsonMembers.Null,
            "key" => context.EffectKey(json.Text("tool"), json.Texts("scope")),
            "members" => RequireMembers(context, json),
            "input" => TakeInput(context, json),
            _ => null,
        };
        if (value is not null)
        {
            request.Answer(value);
        }

        return value is not null;
    }

    private static bool RequireMembers(AgentContext context, JsonElement json)
    {
        StateMembers.Require(context.Session, json.Text("name"), json.Texts("members"));
        return true;
    }

    private static bool TakeInput(AgentContext context, JsonElement json)
    {
        context.TakeConvertedInput(json.Value("value").Clone(), json.Member("normalized"));
        return true;
    }

    private static bool TryAwait(RemoteRequest request)
    {
        var (context, json, token) = (request.Context, request.Json, request.Token);
        switch (request.Op)
        {
            case "effect":
                request.Await(EffectAsync(request), value => value);
                return true;
            case "read":
                request.Await(ReadAsync(request), value => value);
                return true;
            case "sleep":
                request.Await(WithoutValueAsync(context.SleepAsync(DurationOf(json, "ms"), token)), value => value);
                return true;
            case "timeout":
                request.Await(LimitAsync(request), value => value);
                return true;
            case "cancelChildren":
                request.Await(WithoutValueAsync(context.CancelChildrenAsync(json.Texts("names"), token)), value => value);
                return true;
            case "ask":
                request.Await(AskAsync(request), answer => answer);
                return true;
            case "kept":
                // It is answered at once, but it advances its flow: to the checkpoint, in a replay.
                var kept = context.Kept(json.Text("name"), default(JsonElement));
                request.Await(Task.FromResult(kept), value => value.ValueKind == JsonValueKind.Undefined ? null : new { value });
                return true;
            case "keep":
                request.Await(WithoutValueAsync(context.KeepAsync(json.Text("name"), json.Value("value"))), value => value);
                return true;
            case "undo":
                request.Await(WithoutValueAsync(RemoteUndo.RunAsync(request)), value => value);
                return true;
            case "send":
                request.Await(SendAsync(request), _ => null);
                return true;
            case "receive":
                request.Await(ReceiveAsync(request), message => message);
                return true;
            case "budget":
                request.Await(context.BudgetLeftAsync(), left => left);
                return true;
            default:
                return false;
        }
    }

    private static Task<JsonElement> EffectAsync(RemoteRequest request) =>
        request.Context.Effect(
            RemoteTools.Read(request),
            request.Json.Member("args"),
            request.Json.Member("identity"),
            (key, stop) => request.CallAsync(key, stop),
            request.Json.Flag("probe") ? (key, stop) => ProbeAsync(request, key, stop) : null,
            request.Json.Flag("decision") ? request.Context.Decision : null
        );

    private static Task<JsonElement> ReadAsync(RemoteRequest request)
    {
        var (session, tool) = (request.Context.Session, RemoteTools.Read(request));
        var first = session.ReadIntent(
            tool with
            {
                Class = EffectClass.Pure,
            },
            request.Json.Member("args"),
            request.Json.Member("identity")
        );
        first = session.FactGate.Admit(first);
        first = session.Defaults.AbortsLosingReads ? first with { Cancellation = request.Scope.Returned } : first;
        return session.ReadAsync(first, (_, stop) => request.CallAsync(key: null, stop), notes: null);
    }

    private static async Task<ProbeAnswer<JsonElement>> ProbeAsync(RemoteRequest request, string key, CancellationToken stop)
    {
        var answer = await request.CallAsync(key, stop, "probe");
        return answer.TextOrNull("outcome") switch
        {
            "happened" => new ProbeAnswer<JsonElement>.Happened(answer.Value("result")),
            "didNotHappen" => new ProbeAnswer<JsonElement>.DidNotHappen(),
            _ => new ProbeAnswer<JsonElement>.Unknown(),
        };
    }

    /// <summary>The program's block is the work that races the limit. Its <c>cancel</c> says that the block has ended. The result names the child runs to cancel.</summary>
    private static async Task<object?> LimitAsync(RemoteRequest request)
    {
        var block = new TaskCompletionSource<object?>();
        using var ending = request.Token.Register(() => block.TrySetCanceled(request.Token));
        request.IsTimeLimit = true;
        try
        {
            return await request.Context.LimitAsync(
                request.Json.Text("name"),
                DurationOf(request.Json, "ms"),
                _ =>
                {
                    request.Flow = ExecutionContext.Capture();
                    return block.Task;
                },
                CancellationToken.None
            );
        }
        catch (TimeoutException passed) when (TimeLimits.HasPassed(passed))
        {
            return request.Context.OverdueChildren(passed) is [_, ..] names ? names : null;
        }
    }

    private static Task<JsonElement> AskAsync(RemoteRequest request)
    {
        var json = request.Json;
        var question = new PersonQuestion<JsonElement>(json.Text("text"))
        {
            Subject = json.Member("subject"),
            Assignee = json.TextOrNull("assignee"),
            Default = json.Member("default") is { } fallback ? (DurationOf(fallback, "afterMs"), DefaultAnswerOf(fallback)) : null,
            Form = json.Member("schema") is { } schema
                ? new AnswerForm(schema, answer => RemoteContracts.AnswerFault(schema, answer)) { CheckAsync = request.Check() }
                : null,
        };
        return request.Context.AskPersonAsync(json.Text("name"), question, request.Token);
    }

    private static Task<MessageReceipt> SendAsync(RemoteRequest request) =>
        request
            .Execution.Services.GetRequiredService<RunClient>()
            .SendAsync(
                Guid.TryParse(request.Json.Text("runId"), out var run) ? run : throw JsonMembers.Invalid("runId", "a run's id"),
                request.Json.Text("name"),
                request.Json.Member("payload"),
                request.Json.TextOrNull("messageId"),
                request.Token
            );

    private static Task<RunMessage<JsonElement>?> ReceiveAsync(RemoteRequest request)
    {
        var (context, name, token) = (request.Context, request.Json.Text("name"), request.Token);
        Mailbox.ForeignCheck.Value = request.Check();
        return (request.Json.TextOrNull("key"), request.Json.Duration("timeoutMs")) switch
        {
            (null, null) => context.TryReceiveAsync<JsonElement>(name, token),
            (null, { } timeout) => context.ReceiveAsync<JsonElement>(name, timeout, token),
            ({ } key, null) => context.TryReceiveAsync<JsonElement>(name, key, token),
            ({ } key, { } timeout) => context.ReceiveAsync<JsonElement>(name, key, timeout, token),
        };
    }

    /// <summary>Progress is for people, so the step does not wait until it is stored.</summary>
    private static void Report(AgentContext context, int? percent, string? note) =>
        _ = percent is < 0 or > 100
            ? throw JsonMembers.Invalid("percent", "from 0 to 100")
            : Detached.Invoke(() => context.ReportProgressAsync(percent, note));

    private static async Task<object?> WithoutValueAsync(Task call)
    {
        await call;
        return null;
    }

    private static JsonElement DefaultAnswerOf(JsonElement fallback) =>
        fallback.Member("answer") ?? throw JsonMembers.Invalid("answer", "a value other than null");

    /// <summary>To .NET, -1 ms would mean forever.</summary>
    private static TimeSpan DurationOf(JsonElement json, string name) =>
        json.Duration(name) is { } duration
            ? TimeSpan.FromTicks(Math.Max(0, duration.Ticks))
            : throw JsonMembers.Invalid(name, "a number of milliseconds");
}
