using System.Globalization;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Api;

/// <summary>Finds a caller's tasks and their contexts. The context of an entry without conversations is the id of its first task.</summary>
internal sealed class A2ATaskList(ToolRuns runs, ToolConversations conversations, IUnitOfWorkFactory units)
{
    /// <summary>The label by which a later task of such a context names it.</summary>
    public const string ContextLabel = "a2a-context";

    private const int MaxTasks = 1_000;
    private const int MaxPage = 100;
    private const int DefaultPage = 50;

    private static readonly string[] States =
    [
        "SUBMITTED",
        "WORKING",
        "COMPLETED",
        "FAILED",
        "CANCELED",
        "INPUT_REQUIRED",
        "REJECTED",
        "AUTH_REQUIRED",
    ];

    public async Task<bool> IsContextAsync(Caller caller, ServedTool tool, string context, CancellationToken cancellationToken) =>
        Guid.TryParse(context, out var id)
        && await units.QueryAsync(
            $"SELECT tenant FROM coordination.run WHERE run_id = {id} AND name = {tool.Name} AND requester = {caller.Requester}",
            row => row.Text("tenant"),
            cancellationToken
        )
            is [var tenant]
        && caller.Owns(caller.Requester, tenant);

    public async Task<string> ContextOfAsync(Guid runId, CancellationToken cancellationToken) =>
        await units.QueryAsync($"SELECT {LabelOf($"{runId}")} AS context", row => row.TextOrNull("context"), cancellationToken)
            is [{ } context]
            ? context
            : $"{runId}";

    /// <summary>Answers <c>ListTasks</c> from the caller's latest tasks, ordered by the times of their statuses.</summary>
    /// <exception cref="A2AError">A parameter is invalid.</exception>
    public async Task<object> ListAsync(Caller caller, ServedTool tool, JsonElement parameters, CancellationToken cancellationToken)
    {
        var size =
            Parameter(parameters, "pageSize", value => value.AsInteger() is >= 1 and <= MaxPage ? value.AsInteger() : null) ?? DefaultPage;
        var since = Parameter<DateTimeOffset>(
            parameters,
            "statusTimestampAfter",
            value => value.ValueKind == JsonValueKind.String && value.TryGetDateTimeOffset(out var time) ? time : null
        );
        var after = Parameter(parameters, "pageToken", PlaceOf);
        var state = parameters.At("status").AsString() is { } status and not ("" or "TASK_STATE_UNSPECIFIED")
            ? States.FirstOrDefault(known => status == $"TASK_STATE_{known}") ?? throw Invalid("status")
            : null;
        List<A2ATask> tasks = [];
        foreach (var task in await LatestAsync(caller, tool, parameters.At("contextId").AsString(), cancellationToken))
        {
            if (TimeOf(task) < since)
                continue;
            var needsQuestions = state is "WORKING" or "INPUT_REQUIRED" && task.Run.EndedAt is null;
            var known = needsQuestions ? task with { Run = await runs.WithQuestionsAsync(caller, task.Run, cancellationToken) } : task;
            if (state is null || known.State == state)
                tasks.Add(known);
        }
        var rest = tasks.OrderByDescending(Place).Where(task => after is not { } last || Place(task).CompareTo(last) < 0).ToList();
        var withArtifacts = parameters.At("includeArtifacts").ValueKind == JsonValueKind.True;
        List<object> page = [];
        foreach (var task in rest.Take((int)size))
            page.Add(
                (task with { Run = await runs.StateAsync(caller, task.Id, TimeSpan.Zero, cancellationToken) }).Snapshot(withArtifacts)
            );
        var nextPageToken = rest.Count > size && Place(rest[(int)size - 1]) is var (ticks, id) ? $"{ticks}.{id:N}" : "";
        return new
        {
            tasks = page,
            nextPageToken,
            pageSize = size,
            totalSize = tasks.Count,
        };
    }

    private async Task<IReadOnlyList<A2ATask>> LatestAsync(
        Caller caller,
        ServedTool tool,
        string? context,
        CancellationToken cancellationToken
    )
    {
        var prefix = await conversations.PrefixAsync(caller, tool, cancellationToken);
        Sql isOfContext =
            string.IsNullOrEmpty(context) ? Sql.Empty
            : tool.IsConversation ? (Sql)$"AND c.key = {prefix + context}"
            : $"AND ({LabelOf($"r.run_id")} = {context} OR ({LabelOf($"r.run_id")} IS NULL AND r.run_id = {(Guid.TryParse(context, out var first) ? first : Guid.Empty)}))";
        return await units.QueryAsync(
            $"""
            SELECT r.run_id, r.tenant, lower(r.status) AS status, r.accepted_at, r.ended_at, c.key, {LabelOf($"r.run_id")} AS context,
              COALESCE(t.number > c.settled_turn + 1, FALSE) AS is_queued
            FROM coordination.run r LEFT JOIN coordination.conversation_turn t ON t.run_id = r.run_id
            LEFT JOIN coordination.conversation c ON c.id = t.conversation_id
            WHERE r.requester = {caller.Requester} AND r.parent_run_id IS NULL AND r.name = {tool.Name} AND r.tenant = {caller.RequireTenant()}
              {Sql.If(tool.IsConversation, $"AND c.key IS NOT NULL")} {isOfContext}
            ORDER BY r.accepted_at DESC LIMIT {MaxTasks:literal}
            """,
            row => new A2ATask(
                tool,
                new ToolRun(
                    row.Id("run_id"),
                    row.Text("tenant"),
                    caller.Requester,
                    null,
                    row.Time("accepted_at"),
                    row.TimeOrNull("ended_at")
                )
                {
                    Name = tool.Name,
                    Status = row.Text("status"),
                },
                tool.IsConversation ? row.Text("key")[prefix.Length..] : row.TextOrNull("context") ?? $"{row.Id("run_id")}",
                row.Bool("is_queued")
            ),
            cancellationToken
        );
    }

    private static Sql LabelOf(Sql runId) =>
        $"(SELECT max(substr(l.label, {ContextLabel.Length + 2:literal})) FROM coordination.run_label l WHERE l.run_id = {runId} AND l.label LIKE {ContextLabel + "=%"})";

    private static DateTimeOffset TimeOf(A2ATask task) => task.Run.EndedAt ?? task.Run.AcceptedAt;

    private static (long Ticks, Guid Id) Place(A2ATask task) => (TimeOf(task).UtcTicks, task.Run.Id);

    private static (long Ticks, Guid Id)? PlaceOf(JsonElement token) =>
        token.AsString()?.Split('.') is [var first, var second]
        && long.TryParse(first, CultureInfo.InvariantCulture, out var ticks)
        && Guid.TryParse(second, out var id)
            ? (ticks, id)
            : null;

    /// <summary>Returns null if the parameter is absent or empty.</summary>
    private static T? Parameter<T>(JsonElement parameters, string name, Func<JsonElement, T?> read)
        where T : struct =>
        parameters.At(name) is { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } value && value.AsString() != ""
            ? read(value) ?? throw Invalid(name)
            : null;

    private static A2AError Invalid(string name) => new(A2ACode.InvalidParams, $"The parameter {name} is invalid.");
}
