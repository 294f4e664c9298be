#:sdk Microsoft.NET.Sdk.Web
#:project ../../src/Coordination.Hosting
#:project ../../src/Coordination.Monitor
#:property PublishAot=false
#:property RestorePackagesWithLockFile=false

// Makes the run of transcript.png, and serves the monitor until it is stopped. make.sh starts it.
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.AddCoordination(defaults: "0.7").AddAgent<RefundAgent>(RefundAgent.Contract, agent => agent.KeepPrompts = true);
builder.AddCoordinationMonitor();
await using var app = builder.Build();
await app.StartAsync();

var runs = app.Services.GetRequiredService<RunClient>();
var plan = Plan.Named("Ticket 5817").Step("resolve", "support", new Complaint("The grinder of order 1042 arrived broken."));
var run = await runs.SubmitAsync(plan, new SubmitOptions { Requester = "helpdesk" });
IReadOnlyList<OpenQuestion> questions;
do
{
    await Task.Delay(TimeSpan.FromSeconds(2));
    questions = await runs.GetQuestionsAsync(run);
} while (questions is []);
await runs.AnswerAsync(run, "resolve", questions[0].QuestionId, true, "finance");
await runs.WaitAsync(run, TimeSpan.FromSeconds(30));

Console.WriteLine($"Monitor: {app.Urls.First()}/coordination/");
Console.WriteLine($"Run: {run}");
await app.WaitForShutdownAsync();

internal sealed record Complaint(string Text);

internal sealed class RefundAgent : IAgent<Complaint, string>
{
    public static AgentContract<Complaint, string> Contract { get; } = new("support");

    public async Task<string> ExecuteAsync(Complaint complaint, AgentContext context, CancellationToken cancellationToken)
    {
        var refund = context.Tool(
            AIFunctionFactory.Create((int order, int cents) => new { paidCents = cents }, "refund"),
            new EffectTool("refund", EffectClass.Keyed) { Scope = ["order"] },
            new ToolApproval((int cents) => cents > 5_000)
        );
        using var model = context.ToolLoop(new ScriptedModel(), ModelPrice.FromUsd(3, 15));
        var options = new ChatOptions { Tools = [refund], MaxOutputTokens = 1_000 };
        return (await model.GetResponseAsync(complaint.Text, options, cancellationToken)).Messages[^1].Text;
    }
}

internal sealed class ScriptedModel : IChatClient
{
    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await Task.Delay(700, cancellationToken);
        var isPaid = messages.Last().Role == ChatRole.Tool;
        List<AIContent> contents = isPaid
            ? [new TextContent("We are sorry about the grinder. $149.00 is on its way back to your card.")]
            :
            [
                new TextContent("Our policy covers damage in transit, so I will refund the full price."),
                new FunctionCallContent("1", "refund", new Dictionary<string, object?> { ["order"] = 1042, ["cents"] = 14_900 }),
            ];
        return new ChatResponse(new ChatMessage(ChatRole.Assistant, contents))
        {
            ModelId = "scripted-model",
            FinishReason = isPaid ? ChatFinishReason.Stop : ChatFinishReason.ToolCalls,
            Usage = new() { InputTokenCount = isPaid ? 486 : 412, OutputTokenCount = isPaid ? 21 : 48 },
        };
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
