using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Newsroom;

public sealed record Story(string Text);

public sealed class Reporter : IAgent<Story, Story>
{
    public async Task<Story> ExecuteAsync(Story input, AgentContext context, CancellationToken cancellationToken)
    {
        using var scripted = new ScriptedModel();
        var model = scripted.AtBackend("primary").Or(scripted.AtBackend("spare"));
        var options = new ChatOptions { ModelId = ScriptedModel.Name, Tools = [context.ReadTool(() => "3 metres", "water_level")] };
        var response = await context.ToolLoop(model).GetResponseAsync(input.Text, options, cancellationToken);
        return new Story(response.Text);
    }
}

public sealed class Editor : IAgent<Story, Story>
{
    public async Task<Story> ExecuteAsync(Story input, AgentContext context, CancellationToken cancellationToken)
    {
        context.Publish(input.Text);
        await context.SleepAsync(TimeSpan.FromMilliseconds(10), cancellationToken);
        var correction = await context.ReceiveAsync<string>("correction", TimeSpan.FromHours(1), cancellationToken);
        return new Story($"{correction?.Payload} {context.AskPerson<bool>("print", "Print?")}");
    }
}

public sealed class Counter : IAgent<Story, Story>
{
    public Task<Story> ExecuteAsync(Story input, AgentContext context, CancellationToken cancellationToken)
    {
        var count = context.Record<int>($"count/{input.Text}");
        count.Set(count.Value + 1);
        return context.FencingToken is null ? throw new PermanentFailure("The step holds no lock.") : Task.FromResult(input);
    }
}

/// <summary>Calls the first tool, then answers with its result.</summary>
public sealed class ScriptedModel : IChatClient
{
    public const string Name = "scripted";

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var result = messages.SelectMany(message => message.Contents).OfType<FunctionResultContent>().FirstOrDefault();
        AIContent content = result is null
            ? new FunctionCallContent("call-1", options!.Tools![0].Name)
            : new TextContent($"{result.Result}");
        return Task.FromResult(
            new ChatResponse(new ChatMessage(ChatRole.Assistant, [content]))
            {
                ModelId = Name,
                Usage = new UsageDetails { InputTokenCount = 100, OutputTokenCount = 10 },
            }
        );
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
