using System.Net;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Calls the <see cref="Warehouse"/>. As a model, it makes the calls that the warehouse logs for an SDK's model client.</summary>
internal sealed class WarehouseClient(Uri address) : IChatClient
{
    public async Task<string> CallAsync(string name, string call, string? key = null, string text = "")
    {
        using var http = new HttpClient { BaseAddress = address, Timeout = Timeout.InfiniteTimeSpan };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"calls/{name}/{call}") { Content = new StringContent(text) };
        if (key is not null)
            request.Headers.Add("Idempotency-Key", key);
        using var response = await http.SendAsync(request);
        var answer = await response.Content.ReadAsStringAsync();
        return response.StatusCode == HttpStatusCode.OK ? answer : throw new PermanentFailure(answer);
    }

    /// <summary>Makes a call synchronously.</summary>
    public void Note(string name, string call)
    {
        using var http = new HttpClient { BaseAddress = address };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"calls/{name}/{call}");
        using var response = http.Send(request);
    }

    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var all = messages.ToList();
        var name = all.Last(message => message.Role == ChatRole.User).Text;
        var files = all.SelectMany(message => message.Contents).OfType<DataContent>().Select(file => file.Uri);
        AIContent content =
            options?.Tools is [var tool] && all[^1].Role == ChatRole.User
                ? new FunctionCallContent(await CallAsync(name, "plan"), tool.Name, new Dictionary<string, object?> { ["cents"] = 900 })
                : new TextContent(await CallAsync(name, "reply", text: string.Join(' ', files)));
        return new ChatResponse(new ChatMessage(ChatRole.Assistant, [content])) { ModelId = PlanningModel.Name };
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException("The model does not stream.");

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
