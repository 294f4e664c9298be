using System.Text;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A text that is too large for a message.</summary>
/// <param name="Order">As <see cref="Refund.Order"/>.</param>
/// <param name="Stop">As <see cref="Refund.Stop"/>.</param>
/// <param name="Text">One of <see cref="LargeTexts"/>.</param>
internal sealed record Letter(string Order, string Stop, string Text);

/// <summary>Texts that compress well, and in which a missing or misplaced piece shows.</summary>
internal static class LargeTexts
{
    /// <summary>A step's input: more than a message holds, and more than one stored piece.</summary>
    public static string Complaint(string order) => Of($"complaint {order}", 280_000);

    /// <summary>A model's response: more than a journal record holds.</summary>
    public static string Draft(string order) => Of($"draft {order}", 1_060_000);

    /// <summary>A step's output.</summary>
    public static string Reply(string order) => Of($"reply {order}", 280_000);

    public static void Check(string text, string expected)
    {
        if (text != expected)
            throw new PermanentFailure($"The text differs from the original: {text.Length} characters, {expected.Length} expected.");
    }

    private static string Of(string title, int length)
    {
        var text = new StringBuilder();
        while (text.Length < length)
            text.Append(title).Append(" \"größer\" 杯 ").Append(text.Length).Append('.', 20_000).Append('\n');
        return text.ToString();
    }
}

/// <summary>Has a model write the reply to a complaint. Between its two turns the model calls a function that pays the refund.</summary>
internal sealed class WriterAgent(Bank bank, Pace pace) : IAgent<Letter, Letter>
{
    private static readonly EffectTool Transfer = new("transfer", EffectClass.Irreversible) { Scope = ["order"] };

    public async Task<Letter> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken)
    {
        LargeTexts.Check(input.Text, LargeTexts.Complaint(input.Order));
        var pay = context.Tool(AIFunctionFactory.Create((string order) => Pay(order), "transfer"), Transfer);
        using var model = new WritingModel(bank, input.Order);
        using var client = context
            .Model(model)
            .AsBuilder()
            .UseFunctionInvocation(configure: loop =>
            {
                loop.MaximumConsecutiveErrorsPerRequest = 0;
                loop.FunctionInvoker = async (call, token) =>
                {
                    var result = await call.Function.InvokeAsync(call.Arguments, token);
                    await pace.PassAsync("recorded", new Refund(input.Order, "", input.Stop));
                    return result;
                };
            })
            .Build();
        var response = await client.GetResponseAsync(input.Text, new ChatOptions { Tools = [pay] }, cancellationToken);
        return input with { Text = response.Messages[^1].Text };
    }

    private Receipt Pay(string order)
    {
        bank.Refund(order, key: null);
        return new Receipt(order);
    }
}

/// <summary>Takes the writer's output as its input, and returns it as the run's output.</summary>
internal sealed class MailerAgent(Pace pace) : IAgent<Letter, Letter>
{
    public async Task<Letter> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken)
    {
        await pace.PassAsync("begun", new Refund(input.Order, "", input.Stop));
        LargeTexts.Check(input.Text, LargeTexts.Reply(input.Order));
        return input;
    }
}

/// <summary>A scripted model. The bank's book counts its turns, so a repeated one shows like a repeated refund.</summary>
internal sealed class WritingModel(Bank bank, string order) : IChatClient
{
    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        if (messages.FirstOrDefault(message => message.Role == ChatRole.Assistant) is not { } draft)
        {
            bank.Charge("draft", order);
            var call = new FunctionCallContent("call-1", "transfer", new Dictionary<string, object?> { ["order"] = order });
            return Respond(new TextContent(LargeTexts.Draft(order)), call);
        }
        LargeTexts.Check(draft.Text, LargeTexts.Draft(order));
        bank.Charge("reply", order);
        return Respond(new TextContent(LargeTexts.Reply(order)));
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException("The writer does not stream.");

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }

    private static Task<ChatResponse> Respond(params AIContent[] contents) =>
        Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, contents)) { ModelId = "writing-1" });
}
