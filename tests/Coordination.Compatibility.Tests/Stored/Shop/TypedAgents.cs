using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// The agents that are registered by a contract, and so have strict replay. Stored histories replay against this code, so the calls, arguments and prompts
/// of an existing case must never change.
/// </summary>
internal static class TypedAgents
{
    public static AgentContract<WaitCase, WaitOutput> Waiter { get; } = new("strict-waiter");
    public static AgentContract<WaitCase, WaitOutput> Courier { get; } = new("courier");
    public static AgentContract<ChatLine, ChatLine> Chat { get; } = new("chat");
    public static AgentContract<Parcel, Parcel> Packer { get; } = new("packer");

    public static string[] Types => [Waiter.AgentType, Courier.AgentType, Chat.AgentType, Packer.AgentType];

    /// <summary>Makes a keyed effect, and returns the key under which the log has it.</summary>
    public static Task<string> LoggedEffect(this AgentContext context, CallLog log, WaitCase waitCase, string tool, object args) =>
        context.Effect(tool, EffectClass.Keyed, args, (key, _) => Task.FromResult(log.Add(waitCase, tool, key)));
}

internal sealed record ChatLine(string Text);

/// <summary>Replies with the whole history and state. Its second turn asks a person between two effects.</summary>
internal sealed class ChatAgent(CallLog log) : IAgent<ChatLine, ChatLine>
{
    public const string Key = "customer-17";

    public static WaitCase CaseOf(int turn) => new("turn", $"{turn}");

    public async Task<ChatLine> ExecuteAsync(ChatLine input, AgentContext context, CancellationToken cancellationToken)
    {
        var (turn, history) = (CaseOf(context.Conversation.Turn), context.Conversation.History);
        using var model = new PlanningModel(log, turn);
        history.Add(new(ChatRole.User, input.Text));
        history.AddMessages(await context.Ask(model, [.. history], new ChatOptions { ModelId = PlanningModel.Name }));
        var reservations = context.Conversation.State<string[]>();
        reservations.Set([.. reservations.Value ?? [], await context.LoggedEffect(log, turn, "reserve", input)]);
        if (context.Conversation.Turn == 2)
        {
            var question = new PersonQuestion<string>("Where should the order go?") { Subject = input, Assignee = "dispatch" };
            history.Add(new(ChatRole.User, await context.AskPersonAsync("address", question, cancellationToken)));
        }
        await context.LoggedEffect(log, turn, "confirm", input);
        return new(
            $"{string.Join(' ', history.Select(message => $"{message.Role}:{message.Text}"))} {string.Join(',', reservations.Value!)}"
        );
    }
}

/// <summary>The build of the agents: 1 begins the work, 2 replaces it while the data is made, and 3 continues the stored work.</summary>
internal sealed record Deployment(int Number);

/// <summary>
/// Acts on a model's answer, and waits for a message. The second deployment changes the prompt, which holds the step. The third restores the prompt for
/// <see cref="RolledBack"/> only.
/// </summary>
internal sealed class CourierAgent(CallLog log, Deployment deployment) : IAgent<WaitCase, WaitOutput>
{
    public const string Execution = CallLog.Seen + "execution";

    public static WaitCase Answered { get; } = new("held", "answered");
    public static WaitCase RolledBack { get; } = new("held", "rolled-back");

    public async Task<WaitOutput> ExecuteAsync(WaitCase input, AgentContext context, CancellationToken cancellationToken)
    {
        log.Add(input, Execution);
        var isOriginal = deployment.Number == 1 || (deployment.Number == 3 && input == RolledBack);
        using var model = new PlanningModel(log, input);
        var route = await context.Ask(
            model,
            [new(ChatRole.User, isOriginal ? "Plan the shortest route." : "Plan the cheapest route.")],
            new ChatOptions { ModelId = PlanningModel.Name }
        );
        var reservation = await context.LoggedEffect(log, input, "reserve", new { route = route.Text });
        var message = await context.ReceiveAsync<string>("depart", TimeSpan.FromHours(1), cancellationToken);
        await context.LoggedEffect(log, input, "confirm", new { reservation });
        return new($"{route.Text} {reservation}", $"{message?.Payload}");
    }
}

internal sealed record Parcel(string Stage, string Text);

/// <summary>Appends the key of its effect to the text. At the stage <see cref="Address"/> it also appends a person's answer.</summary>
internal sealed class PackerAgent(CallLog log) : IAgent<Parcel, Parcel>
{
    public const string Address = "address";

    public static WaitCase CaseOf(string stage) => new("parcel", stage);

    public async Task<Parcel> ExecuteAsync(Parcel input, AgentContext context, CancellationToken cancellationToken)
    {
        var text = $"{input.Text} {await context.LoggedEffect(log, CaseOf(input.Stage), "reserve", input)}";
        if (input.Stage == Address)
            text += " " + await context.AskPersonAsync(Address, new PersonQuestion<string>("Where should it go?"), cancellationToken);
        return input with { Text = text };
    }
}
