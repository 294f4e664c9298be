using System.Net.Http.Headers;
using A2A;

namespace Coordination.Api.Tests;

/// <summary>The real .NET client of A2A, as one caller of one agent.</summary>
internal sealed class A2ACaller : IDisposable
{
    public A2ACaller(ApiApplication app, string agent, string subject, string roles = "", string tenants = "acme")
    {
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", ApiApplication.Token(subject, roles, tenants));
        Client = new A2AClient(new Uri($"{app.Url}agents/{agent}/a2a/"), Http);
    }

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = ApiApplication.Deadline };
    public A2AClient Client { get; }

    public static SendMessageRequest Say(string text, string? context = null) => Request(Part.FromText(text), context);

    public static SendMessageRequest Data(object value, string? context = null, string? task = null) =>
        Request(Part.FromData(JsonSerializer.SerializeToElement(value)), context, task);

    public static SendMessageRequest Answer(AgentTask task, object answer, string? context = null) =>
        Data(new { question = QuestionOf(task).GetProperty("question").GetString(), answer }, context, task.Id);

    public static JsonElement QuestionOf(AgentTask task)
    {
        task.Status.State.ShouldBe(TaskState.InputRequired);
        return task.Status.Message!.Parts[1].Data!.Value;
    }

    public static string? ReplyOf(AgentTask task)
    {
        task.Status.State.ShouldBe(TaskState.Completed);
        return task.Artifacts.ShouldHaveSingleItem().Parts.ShouldHaveSingleItem().Text;
    }

    public static async Task<A2AException> RefusedAsync(A2AErrorCode code, Task call)
    {
        var error = await call.ShouldThrowAsync<A2AException>();
        error.ErrorCode.ShouldBe(code, error.Message);
        return error;
    }

    public async Task<AgentTask> SendAsync(SendMessageRequest request) => (await Client.SendMessageAsync(request)).Task!;

    public Task<AgentTask> GetAsync(string id) => Client.GetTaskAsync(new() { Id = id });

    public Task<AgentTask> CancelAsync(string id) => Client.CancelTaskAsync(new() { Id = id });

    public Task<(AgentTask Task, string Text)> StreamAsync(SendMessageRequest request, string text = "") =>
        FollowAsync(Client.SendStreamingMessageAsync(request), text);

    public Task<(AgentTask Task, string Text)> SubscribeAsync(string id, string text = "") =>
        FollowAsync(Client.SubscribeToTaskAsync(new() { Id = id }), text);

    public void Dispose()
    {
        Client.Dispose();
        Http.Dispose();
    }

    /// <summary>Applies a stream's updates to its task, and to the text that the client has.</summary>
    private static async Task<(AgentTask Task, string Text)> FollowAsync(IAsyncEnumerable<StreamResponse> stream, string text)
    {
        using var late = new CancellationTokenSource(ApiApplication.Deadline);
        var events = await stream.ToListAsync(late.Token);
        var task = events[0].Task.ShouldNotBeNull();
        text = task.Artifacts?[0].Parts[0].Text ?? text;
        foreach (var update in events.Skip(1))
        {
            if (update.ArtifactUpdate is { } chunk)
                text = (chunk.Append ? text : "") + chunk.Artifact.Parts[0].Text;
            else
                task.Status = update.StatusUpdate!.Status;
        }
        return (task, text);
    }

    private static SendMessageRequest Request(Part part, string? context, string? task = null) =>
        new()
        {
            Message = new()
            {
                MessageId = $"{Guid.NewGuid()}",
                Role = Role.User,
                Parts = [part],
                ContextId = context,
                TaskId = task,
            },
        };
}
