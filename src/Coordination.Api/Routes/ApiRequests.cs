using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Workers;
using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

internal sealed record ApiRunRequest(
    [property: Description("An object that fits the agent's input schema. Default: {}.")] JsonElement? Input,
    [property: Description("Up to 8 labels, by which operators find and erase the run.")] Dictionary<string, string>? Labels,
    [property: Description("When the run starts, at most 365 days ahead.")] DateTimeOffset? StartAt,
    [property: Description(ApiRequests.Lowering)] RunBudget? Budget,
    [property: Description(ApiRequests.Lowering)] long? DeadlineMs,
    [property: Description(ApiRequests.Lowering)] CallLimits? Calls,
    [property: Description(ApiRequests.Lowering)] RetryPolicy? Retry
);

internal sealed record ApiScheduleRequest(
    [property: Description("As for a run. {scheduledAt} in a string becomes the occurrence.")] JsonElement? Input,
    [property: Description("Five fields as in Unix cron, or a macro such as @daily.")] string Cron,
    [property: Description("An IANA time zone. Default: UTC.")] string? Zone,
    [property: Description("What happens to an occurrence while an earlier run has not ended. Default: skip.")] ScheduleOverlap? Overlap,
    [property: Description("How late an occurrence may still start after an outage. Default: 1 hour.")] long? CatchUpMs,
    [property: Description(ApiRequests.Lowering)] RunBudget? Budget,
    [property: Description(ApiRequests.Lowering)] long? DeadlineMs,
    [property: Description(ApiRequests.Lowering)] CallLimits? Calls,
    [property: Description(ApiRequests.Lowering)] RetryPolicy? Retry
);

internal sealed record ApiTurnRequest(
    [property: Description(
        "Identifies the message in its conversation, so that it is safe to repeat: 1 to 200 characters. Default: the Idempotency-Key."
    )]
        string? Id,
    [property: Description("An object that fits the agent's input schema. Default: {}.")] JsonElement? Input,
    [property: Description("Later turns keep them, and a conversation can have 7.")] Dictionary<string, string>? Labels
);

internal sealed record ApiAnswerRequest(
    [property: Description("The run that asks. Default: the run in the path.")] Guid? RunId,
    string StepId,
    string QuestionId,
    [property: Description("The question's key. With it, a repeated answer cannot answer a later question with the same id.")] string? Key,
    JsonElement Answer
);

internal sealed record ApiBallotAnswerRequest(
    Guid BallotId,
    [property: Description("One of the ballot's options. Absent: the caller rejects all of them.")] string? Option,
    [property: Description("The reason, up to 500 characters.")] string? Note
);

internal sealed record ApiMessageRequest(
    string Name,
    [property: Description("Makes the message safe to repeat: 1 to 100 printable ASCII characters.")] string? Id,
    [property: Description("Up to 64 KB.")] JsonElement? Payload
);

/// <summary>Reads the bodies and the parameters of requests. The methods throw <see cref="ToolRefusal"/>.</summary>
internal static class ApiRequests
{
    public const string Lowering = "As in a plan. It may only lower the limit of the entry, or the host's default.";

    public static readonly JsonElement NoInput = ToolJson.Of(new { });

    private static readonly Dictionary<string, ScheduleOverlap> Overlaps = Enum.GetValues<ScheduleOverlap>()
        .ToDictionary(overlap => EnumNames.Of(overlap), StringComparer.Ordinal);

    public static Task<ApiRunRequest> RunAsync(HttpRequest request) =>
        ReadAsync(
            request,
            body =>
            {
                var (budget, deadline, calls, retry) = Limits(body);
                return new ApiRunRequest(body.Json("input"), Labels(body), body.Time("startAt"), budget, deadline, calls, retry);
            }
        );

    public static Task<ApiScheduleRequest> ScheduleAsync(HttpRequest request) =>
        ReadAsync(
            request,
            body =>
            {
                var (budget, deadline, calls, retry) = Limits(body);
                return new ApiScheduleRequest(
                    body.Json("input"),
                    body.RequiredText("cron"),
                    body.Text("zone"),
                    body.Word("overlap", ScheduleOverlap.Skip, Overlaps),
                    // The schedule checks the range, but a TimeSpan must hold the value first.
                    body.OptionalNumber("catchUpMs")
                        is { } catchUp
                        ? (long)Math.Clamp(catchUp, 0, uint.MaxValue)
                        : null,
                    budget,
                    deadline,
                    calls,
                    retry
                );
            }
        );

    public static Task<ApiTurnRequest> TurnAsync(HttpRequest request) =>
        ReadAsync(
            request,
            body => new ApiTurnRequest(
                body.Text("id") ?? (FurtherKey(request) is null ? body.RequiredText("id") : null),
                body.Json("input"),
                Labels(body)
            )
        );

    public static Task<ApiMessageRequest> MessageAsync(HttpRequest request) =>
        ReadAsync(request, body => new ApiMessageRequest(body.RequiredText("name"), body.Text("id"), body.Json("payload")));

    public static Task<ApiAnswerRequest> AnswerAsync(HttpRequest request) =>
        ReadAsync(
            request,
            body =>
            {
                var runId = Guid.TryParse(body.Json("runId")?.AsString(), out var id) ? id : (Guid?)null;
                if (runId is null && body.Json("runId") is not null)
                    body.Fault("runId", "must be a UUID");
                if (body.Json("answer") is null)
                    body.Fault("answer", "is missing");
                return new ApiAnswerRequest(
                    runId,
                    body.RequiredText("stepId"),
                    body.RequiredText("questionId"),
                    body.Text("key"),
                    body.Json("answer") ?? default
                );
            }
        );

    public static Task<ApiBallotAnswerRequest> BallotAnswerAsync(HttpRequest request) =>
        ReadAsync(
            request,
            body =>
            {
                if (!Guid.TryParse(body.Json("ballotId")?.AsString(), out var ballotId))
                    body.Fault("ballotId", "must be a UUID");
                return new ApiBallotAnswerRequest(ballotId, body.Text("option"), body.Text("note"));
            }
        );

    /// <summary>Returns the caller's key, or a new one if it has sent none.</summary>
    public static string? Key(HttpRequest request) =>
        request.Headers[Caller.KeyHeader] switch
        {
            [] => ToolRequest.NewKey(),
            [var key] => key,
            _ => null,
        };

    /// <summary>Returns the key of a request that starts no run; null if it has none, or if the program's defaults ignore it.</summary>
    public static string? FurtherKey(HttpRequest request) =>
        request.Headers[Caller.KeyHeader] switch
        {
            [] => null,
            _ when !ProgramDefaults.Of(request.HttpContext.RequestServices).HonorsIdempotencyKeys => null,
            [{ } key] when KeySpellings.IsValid(key) => key,
            _ => throw new ToolRefusal(
                RefusalCode.InvalidRequest,
                $"{Caller.KeyHeader} must be a string of 1 to {ToolCall.MaxKeyLength} characters."
            ),
        };

    /// <summary>A message's id is shorter than a key, and has fewer characters to choose from.</summary>
    public static string MessageIdOf(string key) =>
        key.Length <= 100 && key.All(letter => letter is > ' ' and <= '~')
            ? key
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    public static TimeSpan Wait(HttpRequest request, ServedTool? tool = null) =>
        Number(request, "wait", 0, (int)ServedTool.LongestWait.TotalSeconds) is { } seconds
            ? TimeSpan.FromSeconds(seconds)
            : tool?.Wait ?? TimeSpan.Zero;

    public static int? Number(HttpRequest request, string name, int min, int max) =>
        !request.Query.TryGetValue(name, out var text) ? null
        : int.TryParse(text.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
        : throw new ToolRefusal(RefusalCode.InvalidRequest, $"The parameter {name} must be a whole number from {min} to {max}.");

    /// <summary>Returns null if the parameter is absent.</summary>
    public static string? Word(HttpRequest request, string name, IReadOnlyList<string> words) =>
        !request.Query.TryGetValue(name, out var text) ? null
        : words.Contains(text.ToString(), StringComparer.Ordinal) ? text.ToString()
        : throw new ToolRefusal(RefusalCode.InvalidRequest, $"The parameter {name} must be one of {string.Join(", ", words)}.");

    /// <summary>Reads the limits as those of an entry, so that they have the same spelling and the same ranges.</summary>
    private static RequestedLimits Limits(StrictObject body)
    {
        if (EntryPlan.PlanMembers.Append("retry").All(member => body.Json(member) is null))
            return RequestedLimits.None;
        var problems = new List<Problem>();
        return EntryPlan.Read(body, "request", ToolJson.Of("agent"), problems) is { } plan
            ? new RequestedLimits(plan.Budget, plan.DeadlineMs, plan.Calls, plan.Steps[0].Retry)
            : throw new ToolRefusal(RefusalCode.InvalidRequest, string.Join(' ', problems.Select(problem => problem.Message)));
    }

    private static async Task<T> ReadAsync<T>(HttpRequest request, Func<StrictObject, T> read)
    {
        var json = await RequestBody.ReadAsync(request);
        if (json.ValueKind != JsonValueKind.Object)
            throw new ToolRefusal(RefusalCode.InvalidRequest, "The body must be a JSON object.");
        var problems = new List<Problem>();
        // Only the first unknown members get a hint, which is costly.
        var first = ToolJson.Of(
            json.AsMembers().Take(10).ToDictionary(member => member.Name, member => member.Value, StringComparer.Ordinal)
        );
        string[] members = [.. ApiJson.Options.GetTypeInfo<T>().Properties.Select(member => member.Name)];
        var value = read(new StrictObject(first, "", "this request", members, problems));
        return problems.Count == 0
            ? value
            : throw new ToolRefusal(RefusalCode.InvalidRequest, string.Join(' ', problems.Select(problem => problem.Message)));
    }

    private static Dictionary<string, string>? Labels(StrictObject body)
    {
        if (body.Json("labels") is not { } json)
            return null;
        var labels = json.AsMembers().ToDictionary(label => label.Name, label => label.Value.AsString() ?? "", StringComparer.Ordinal);
        var fault =
            json.ValueKind != JsonValueKind.Object ? "must be an object with strings as values"
            : labels.ContainsKey(ConversationRules.Label) ? $"must not have the key '{ConversationRules.Label}', which is reserved"
            : labels.Select(label => SubmitRules.LabelFault(label.Key, label.Value)).FirstOrDefault(rule => rule is not null);
        if (fault is not null)
            body.Fault("labels", fault);
        return labels;
    }
}
