using Coordination.Api.Tests;
using Coordination.Contracts;
using Coordination.Monitor;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

[assembly: AssemblyFixture(typeof(Shop))]

namespace Coordination.Api.Tests;

/// <summary>The application that most tests share. Each test uses subjects of its own.</summary>
public class Shop : ApiApplication
{
    public const string Page = "https://app.example.org";

    public static AgentContract<Person, string> Greeter { get; } = new("greeter");
    public static AgentContract<Order, string> Clerk { get; } = new("clerk");
    public static AgentContract<Line, Reply> Support { get; } = new("support");

    public static void AddAgents(IServiceCollection services) =>
        services.AddAgent<GreeterAgent>(Greeter).AddAgent<ClerkAgent>(Clerk).AddAgent<SupportAgent>(Support);

    protected override void Configure(WebApplicationBuilder builder)
    {
        AddTokens(builder);
        AddAgents(builder.Services.AddErasureClient().AddAgent<Ledger.Counter>(Ledger.Agent));
        builder.AddCoordinationApi(api =>
        {
            api.TenantsOf = TenantsOf;
            api.AllowedOrigins.Add(Page);
            api.Serve(Greeter);
            api.Serve(Greeter, agent => (agent.Name, agent.Role) = ("staff", MonitorRole.Operator));
            api.Serve(Clerk, Open);
            api.Serve(Clerk, agent => agent.Name = "closed");
            api.Serve(Support, agent => Open(agent, "support").Chat = ("/prompt", "/text"));
            api.Serve(Support, agent => Open(agent, "desk").Conversation = agent.SharedKeys = true);
            Ledger.Serve(api);
        });
    }

    private static void Open(ServedAgentOptions agent) => Open(agent, "clerk");

    private static ServedAgentOptions Open(ServedAgentOptions agent, string name)
    {
        agent.Name = name;
        agent.CallerAnswers.Add("confirm");
        agent.Messages.Add("note");
        return agent;
    }

    public sealed record Person(string Name, string? RequestKey = null);

    public sealed record Order(string Do, string Id = "confirm");

    public sealed record Line(string Prompt);

    public sealed record Reply(string Text);

    private sealed class GreeterAgent : IAgent<Person, string>
    {
        public Task<string> ExecuteAsync(Person input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult($"Hello, {input.Name}{input.RequestKey}!");
    }

    private sealed class ClerkAgent : IAgent<Order, string>
    {
        public async Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            input.Do switch
            {
                "ask" => $"{context.AskPerson<bool>(input.Id, "May I pay?")}",
                "delegate" => await context.CallAsync("child", Clerk, input with { Do = "ask" }, cancellationToken),
                "listen" => (await context.ReceiveAsync<string>("note", TimeSpan.FromHours(1), cancellationToken))!.Payload,
                "doubt" => await context.Effect<string>(
                    "secret-mail",
                    EffectClass.Irreversible,
                    null,
                    (_, _) => throw new TimeoutException()
                ),
                _ => throw new PermanentFailure("The ledger is closed."),
            };
    }

    /// <summary>Repeats the prompt. For <c>ask ID</c>, it asks that question first.</summary>
    private sealed class SupportAgent : IAgent<Line, Reply>
    {
        public Task<Reply> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Publish("You said: ");
            var rest = input.Prompt.Split(' ') is ["ask", var id] ? $"{context.AskPerson<bool>(id, "May I pay?")}" : input.Prompt;
            context.Publish(rest);
            return Task.FromResult(new Reply($"You said: {rest}"));
        }
    }
}
