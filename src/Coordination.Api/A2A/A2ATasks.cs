using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>The operations of A2A on a caller's runs. They throw <see cref="A2AError"/> and <see cref="ToolRefusal"/>.</summary>
internal sealed class A2ATasks(
    ToolRuns runs,
    RunWatch watch,
    ToolConversations conversations,
    TurnQueue queue,
    RequestKeys keys,
    A2ATaskList list,
    ReleaseDefaults? defaults = null
)
{
    /// <summary>Without the new defaults, a blocking call returns before the 100 seconds after which an <see cref="HttpClient"/> gives up, so that the client learns the task's id.</summary>
    public static readonly TimeSpan BlockingWait = TimeSpan.FromSeconds(90);

    public static readonly TimeSpan BusyPollInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan CancellationWait = TimeSpan.FromSeconds(5);

    /// <summary>Starts a task, or answers its question. Returns the task's id.</summary>
    public async Task<string> SendAsync(Caller caller, ServedTool tool, A2AMessage message, CancellationToken cancellationToken)
    {
        if (message.TaskId is not null)
            return await AnswerAsync(caller, tool, message, cancellationToken);
        var input = InputOf(tool, message);
        if (tool.IsConversation)
        {
            var conversation = await conversations.OpenAsync(caller, tool, message.ConversationKey, cancellationToken);
            var turn = await conversations.SendAsync(conversation, message.Id, input, labels: null, cancellationToken);
            if (turn.Status == TurnStatus.Queued && defaults?.InterruptsQuestions is true)
                await queue.PassAsync(conversation, turn, cancellationToken);
            return $"{turn.RunId}";
        }
        if (message.ContextId is { } context && !await list.IsContextAsync(caller, tool, context, cancellationToken))
            throw new A2AError(A2ACode.InvalidParams, "This agent holds no conversations. Send a contextId that it has returned, or none.");
        if (message.Id.Length > ToolCall.MaxKeyLength)
            throw new A2AError(A2ACode.InvalidParams, $"A messageId may have {ToolCall.MaxKeyLength} characters.");
        var request = new ToolRequest(message.Id, input)
        {
            Labels = message.ContextId is null ? [] : [new(A2ATaskList.ContextLabel, message.ContextId)],
            Title = message.Id,
        };
        var run = await runs.StartAsync(caller, tool, request, TimeSpan.Zero, cancellationToken);
        return $"{run.Id}";
    }

    /// <summary>Sends a message, and returns its task when that has ended or asks a question.</summary>
    public async Task<A2ATask> SendAndWaitAsync(Caller caller, ServedTool tool, A2AMessage message, CancellationToken cancellationToken)
    {
        if (defaults?.FollowsA2A is not true)
            return await GetAsync(caller, tool, await SendAsync(caller, tool, message, cancellationToken), BlockingWait, cancellationToken);
        // Sending needs a slot too. If another call takes it meanwhile, the client repeats this one with its messageId.
        runs.TakeWaitSlot(caller).Dispose();
        var id = await SendAsync(caller, tool, message, cancellationToken);
        using var slot = runs.TakeWaitSlot(caller);
        while (true)
        {
            var task = await OwnAsync(caller, tool, id, cancellationToken);
            await PassQuestionsAsync(caller, task, cancellationToken);
            var (run, isStopping) = await runs.StateWithSlotAsync(
                caller,
                id,
                task.IsQueued ? BusyPollInterval : ServedTool.LongestWait,
                cancellationToken
            );
            if (run is not { Outcome: null, Questions.Count: 0 })
                return task with { Run = run, IsQueued = false };
            if (isStopping)
                throw new ToolRefusal(
                    RefusalCode.Unavailable,
                    "The server is shutting down. The task continues, so repeat the call with its messageId."
                );
            // A ballot ends the wait too, and A2A does not show it.
            if (run.Ballots?.Count > 0)
                await watch.ChangeAsync(run.Id, run.Revision, ServedTool.LongestWait, cancellationToken);
        }
    }

    /// <summary>Under the new defaults, a queued task interrupts the one before it when that asks the caller.</summary>
    public async Task PassQuestionsAsync(Caller caller, A2ATask task, CancellationToken cancellationToken)
    {
        if (
            task.IsQueued
            && defaults?.InterruptsQuestions is true
            && await conversations.FindByRunAsync(caller, task.Tool, task.Run.Id, cancellationToken) is var (conversation, turn)
        )
            await queue.PassAllAsync(conversation, turn, cancellationToken);
    }

    /// <summary>Returns a task when it has ended or asks a question, or when the wait is over.</summary>
    public async Task<A2ATask> GetAsync(Caller caller, ServedTool tool, string? id, TimeSpan wait, CancellationToken cancellationToken)
    {
        var task = await OwnAsync(caller, tool, id, cancellationToken);
        var run = await runs.StateAsync(caller, id, wait, cancellationToken);
        // The turn may have left the queue during the wait.
        if (task.IsQueued && wait > TimeSpan.Zero)
            task = await OwnAsync(caller, tool, id, cancellationToken);
        return task with { Run = run };
    }

    /// <summary>Requests cancellation and waits briefly for it. A run that compensates its steps is still working afterwards.</summary>
    public async Task<A2ATask> CancelAsync(Caller caller, ServedTool tool, string? id, CancellationToken cancellationToken)
    {
        if ((await OwnAsync(caller, tool, id, cancellationToken)).Run is { EndedAt: not null, Status: not RunInfo.Cancelled })
            throw new A2AError(A2ACode.TaskNotCancelable, "The task has ended.");
        await runs.CancelAsync(caller, id, cancellationToken);
        await watch.UntilAsync(
            Guid.Parse(id!),
            now => now.Run is null ? now.Revision.TurnStatus != "open" : now.Run.EndedAt is not null,
            CancellationWait,
            cancellationToken
        );
        return await GetAsync(caller, tool, id, TimeSpan.Zero, cancellationToken);
    }

    private async Task<string> AnswerAsync(Caller caller, ServedTool tool, A2AMessage message, CancellationToken cancellationToken)
    {
        var task = await OwnAsync(caller, tool, message.TaskId, cancellationToken);
        if (message.ContextId is { } context && context != task.ContextId)
            throw new A2AError(A2ACode.InvalidParams, "The task has another contextId.");
        // Earlier releases ignored the id of an answer that names its question, so a client may use one id for all.
        var target = message.Question is null || defaults?.RefusesReusedAnswerIds is true ? task.Id : $"{task.Id} {message.Question}";
        var sent = await keys.OfAsync(caller, $"A2A {target}", message.Id, message.Content, cancellationToken);
        try
        {
            if (!await keys.IsRepeatAsync(sent, cancellationToken))
                await AnswerOnceAsync(caller, task, message, sent, cancellationToken);
        }
        catch (Exception error) when (error is A2AError or ToolRefusal { Code: RefusalCode.InvalidAnswer })
        {
            // A concurrent repeat may have answered.
            if (!await keys.IsRepeatAsync(sent, cancellationToken))
                throw;
        }
        return task.Id;
    }

    private async Task AnswerOnceAsync(
        Caller caller,
        A2ATask task,
        A2AMessage message,
        RequestKey sent,
        CancellationToken cancellationToken
    )
    {
        if (task.Run.EndedAt is not null)
            throw new A2AError(
                A2ACode.UnsupportedOperation,
                "The task has ended. Read it with GetTask, or send a message without a taskId."
            );
        var (key, answer) = message.Answer((await runs.WithQuestionsAsync(caller, task.Run, cancellationToken)).Questions);
        if (await runs.AnswerAsync(caller, task.Id, question => question.Key == key ? answer : null, cancellationToken, sent) == 0)
            throw new A2AError(A2ACode.InvalidParams, "This question is not open. Read the task's status with GetTask.");
    }

    /// <summary>Returns a task without its questions and outcome. A run of another caller or entry looks like one that does not exist.</summary>
    private async Task<A2ATask> OwnAsync(Caller caller, ServedTool tool, string? id, CancellationToken cancellationToken)
    {
        var run = await runs.OwnAsync(caller, id, cancellationToken);
        if (run.Name == tool.Name && !tool.IsConversation)
            return new A2ATask(tool, run, await list.ContextOfAsync(run.Id, cancellationToken), IsQueued: false);
        return run.Name == tool.Name && await conversations.FindByRunAsync(caller, tool, run.Id, cancellationToken) is { } found
            ? new A2ATask(tool, run, found.Conversation.Key, found.Turn.Status == TurnStatus.Queued)
            : throw new A2AError(A2ACode.TaskNotFound, "There is no such run.");
    }

    private static JsonElement InputOf(ServedTool tool, A2AMessage message) =>
        message switch
        {
            { Data: { } data, Texts.Count: 0 } => data,
            _ when tool.Chat is null => throw new A2AError(A2ACode.ContentTypeNotSupported, "This agent takes one data part, and no text."),
            { Data: null } => ChatText.InputOf(tool, string.Join('\n', message.Texts), files: []),
            _ => throw new A2AError(A2ACode.InvalidParams, "Send either text or one data part with the whole input."),
        };
}
