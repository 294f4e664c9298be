using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

/// <summary>Does what a framework does whose agent Triage has the agent Billing as a tool.</summary>
internal sealed class DeskAgent(IChatClient client) : IAgent<Ticket, Ticket>
{
    public static Reply Script(ModelRequest request) =>
        request.Tools is [] ? Reply.Text("It is refunded.") : Reply.ToolCall("ask_billing", """{"input":"Refund order 17."}""");

    public static void AddTo(IServiceCollection services, ScriptedProvider provider) =>
        services.AddSingleton(provider.Client(WireFormat.OpenAIChat)).AddAgent<DeskAgent>("desk");

    public async Task<Ticket> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
    {
        using var model = context.Model(client);
        var billing = AIFunctionFactory.Create((string input) => input, "ask_billing").AsDeclarationOnly();
        CallingAgent.Name = "Triage";
        await model.GetResponseAsync(input.Text, new ChatOptions { Tools = [billing] }, cancellationToken);
        CallingAgent.Name = "Billing";
        await context.Effect("find", EffectClass.Pure, new { order = 17 }, (_, _) => Task.FromResult("shipped"));
        await context.Effect("refund", EffectClass.Keyed, new { order = 17 }, (_, _) => Task.FromResult("paid"));
        var result = await model.GetResponseAsync("Refund order 17.", cancellationToken: cancellationToken);
        CallingAgent.Name = "Triage";
        var answer = await model.GetResponseAsync($"Billing says: {result.Text}", cancellationToken: cancellationToken);
        CallingAgent.Name = null;
        await context.Effect("log", EffectClass.Idempotent, new { }, (_, _) => Task.FromResult("logged"));
        return new Ticket(answer.Text);
    }
}
