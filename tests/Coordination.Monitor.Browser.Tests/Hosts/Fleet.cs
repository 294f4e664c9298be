using System.Text.Json;
using Coordination.Sagas.Consensus;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Browser.Tests.Hosts;

/// <summary>Agents and voters that do what their input says: <c>{"do":"fail","text":"…"}</c>.</summary>
internal static class Fleet
{
    private static readonly string[] Agents = ["planner", "researcher", "coder", "critic", "publisher"];
    private static readonly string[] Voters = ["careful", "quick", "security"];

    public static int Types => Agents.Length + Voters.Length;

    public static void AddTo(IServiceCollection services)
    {
        foreach (var agent in Agents)
            services.AddAgent<Obedient>(
                agent,
                options =>
                {
                    options.Concurrency = 64;
                    options.KeepPrompts = true;
                }
            );
        foreach (var voter in Voters)
            services.AddVoter<Says>(voter, options => options.Inline = true);
    }

    public static void Policies(ConsensusOptions consensus)
    {
        consensus.Voters.Add(new VoterProfile { Name = "careful", Family = "a" });
        consensus.Voters.Add(new VoterProfile { Name = "quick", Family = "b" });
        consensus.Voters.Add(
            new VoterProfile
            {
                Name = "security",
                Family = "c",
                VetoDomains = ["code"],
                ExpertDomains = ["fraud"],
            }
        );
        consensus.Policies.Add(
            new BallotPolicy
            {
                Name = "merge",
                Domain = "code",
                Voters = [.. Voters],
                Deadline = TimeSpan.FromSeconds(30),
            }
        );
    }
}

/// <summary>What an agent is to do.</summary>
internal static class Do
{
    public static object Work(string answer = "done") => new { @do = "work", text = answer };

    public static object Wait(string note = "") => new { @do = "wait", text = note };

    public static object Ask(string question) => new { @do = "ask", text = question };

    public static object Fail(string detail) => new { @do = "fail", text = detail };

    public static object Retry(string detail) => new { @do = "retry", text = detail };

    /// <summary>Calls a run of this name and waits for it.</summary>
    public static object Call(string name) => new { @do = "call", text = name };

    /// <summary>Asks a model.</summary>
    public static object Think(string prompt) => new { @do = "think", text = prompt };

    public static object Doubt(string scope, string detail = "The line broke.") =>
        new
        {
            @do = "doubt",
            text = detail,
            order = scope,
        };

    /// <summary>An effect whose call does not come back.</summary>
    public static object Hang(string scope) => new { @do = "hang", order = scope };

    public static object Effect(string scope) =>
        new
        {
            @do = "effect",
            text = "sent",
            order = scope,
        };
}

internal sealed class Obedient : ICompensatingAgent<JsonElement, JsonElement>
{
    private static readonly EffectTool Transfer = new("transfer", EffectClass.Irreversible) { Scope = ["order"] };
    private static readonly EffectTool Mail = new("mail", EffectClass.Keyed) { Scope = ["order"] };

    public async Task<JsonElement> ExecuteAsync(JsonElement input, AgentContext context, CancellationToken cancellationToken)
    {
        var text = input.TryGetProperty("text", out var member) ? member.GetString() ?? "" : "";
        switch (input.TryGetProperty("do", out var what) ? what.GetString() : "work")
        {
            case "wait":
                if (text.Length > 0)
                    await context.ReportProgressAsync(40, text, cancellationToken);
                await Task.Delay(Timeout.Infinite, cancellationToken);
                break;
            case "ask":
                context.Ask<string>("which", text);
                break;
            case "fail":
                throw new PermanentFailure(text, "BAD_INPUT");
            case "retry":
                throw new TransientFailure(text, "PROVIDER_BUSY") { RetryAfter = TimeSpan.FromMinutes(30) };
            case "call":
                await context.CallAsync(text, Seed.OneStep($"{text}, alone", Do.Work()), cancellationToken);
                break;
            case "think":
                await context.Ask(new Model(), [new(ChatRole.User, text)], price: new ModelPrice(3_000_000, 15_000_000));
                break;
            case "doubt":
                await context.Effect(Transfer, Order(input), (_, _) => Task.FromException<string>(new IOException(text)));
                break;
            case "effect":
                await context.Effect(Mail, Order(input), (_, _) => Task.FromResult("sent"));
                break;
            case "hang":
                await context.Effect(Mail, Order(input), (_, stop) => Endless(stop));
                break;
            default:
                break;
        }
        return JsonSerializer.SerializeToElement(new { said = text });
    }

    public Task CompensateAsync(JsonElement input, JsonElement output, AgentContext context, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    private static async Task<string> Endless(CancellationToken stop)
    {
        await Task.Delay(Timeout.Infinite, stop);
        return "";
    }

    private static object Order(JsonElement input) => new { order = input.GetProperty("order").GetString() };
}

/// <summary>Votes as the subject says: <c>{"careful":"yes","quick":"no"}</c>; security vetoes when its word begins with an exclamation mark.</summary>
internal sealed class Says : IVoter
{
    public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
    {
        var script = question.Subject is { ValueKind: JsonValueKind.Object } subject ? subject : default;
        var word = Text(script, context.AgentType) ?? question.Options[0].Name;
        var why = Text(script, "why") ?? $"Because {word} is what the tests say.";
        var evidence = Text(script, "evidence") ?? $"doc/{context.AgentType}";
        var answer = VoteAnswer.For(word.TrimStart('!'), 0.9, why, [evidence]) with { Model = Text(script, "model") };
        return Task.FromResult(word.StartsWith('!') ? answer.WithVeto(why, evidence) : answer);
    }

    private static string? Text(JsonElement script, string name) =>
        script.ValueKind == JsonValueKind.Object && script.TryGetProperty(name, out var value) ? value.GetString() : null;
}

/// <summary>A provider that says the same to everybody.</summary>
internal sealed class Model : IChatClient
{
    public const string Answer = "Three of four are content.";

    /// <summary>The prompt whose answer is truncated.</summary>
    public const string TooMuch = "Tell me everything.";

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        Task.FromResult(
            new ChatResponse(new ChatMessage(ChatRole.Assistant, Answer))
            {
                ModelId = "large-1",
                FinishReason = messages.Last().Text == TooMuch ? ChatFinishReason.Length : null,
                Usage = new UsageDetails { InputTokenCount = 8_000, OutputTokenCount = 400 },
            }
        );

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose() { }
}
