using System.Text.RegularExpressions;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

// This file is the code of docs/start/first-agent.md, which follows a newcomer's settings instead of this repository's.
#pragma warning disable CA1307, CA1725, CA1849, CA2016, MA0009, MA0061, RS0030, xUnit1051, IDE0001, IDE0002

namespace Coordination.TestHost.Tests.Manual;

public class RefundTests
{
    [Fact]
    public async Task A_large_refund_is_paid_once_and_only_after_approval()
    {
        var payments = Path.GetTempFileName();
        await using var test = await Coordination.TestHost.CoordinationTestHost.StartAsync(
            c => c.Services.AddRefunds(new Bank(payments)),
            new() { Defaults = "0.7" }
        );
        var run = await test.Runs.SubmitAsync(Agents.Refund, new Complaint("A-1", "Refund 2500 cents."));

        await test.AdvanceAsync(TimeSpan.FromDays(3));
        Assert.Empty(File.ReadAllLines(payments));
        await test.AnswerAsync(run, "approve", true);

        Assert.Equal(2500, (await test.RunToEndAsync(run)).Value.Cents);
        Assert.Single(File.ReadAllLines(payments));
    }
}

public record Complaint(string Order, string Text);

public record Refund(int Cents);

public static class Agents
{
    public static AgentContract<Complaint, Refund> Refund { get; } = new("refund");

    public static void AddRefunds(this IServiceCollection services, Bank bank) =>
        services.AddSingleton(bank).AddSingleton<IChatClient, ScriptedModel>().AddAgent<RefundAgent>(Refund);
}

public class RefundAgent(IChatClient model, Bank bank) : IAgent<Complaint, Refund>
{
    public async Task<Refund> ExecuteAsync(Complaint complaint, AgentContext context, CancellationToken cancellationToken)
    {
        var refund = await context.Ask<Refund>(model, [new(ChatRole.System, "Propose a refund."), new(ChatRole.User, complaint.Text)]);
        var question = new PersonQuestion<bool>($"Refund {refund.Cents} cents?") { Subject = complaint };
        if (refund.Cents <= 0 || (refund.Cents > 2_000 && !await context.AskPersonAsync("approve", question, cancellationToken)))
            return new Refund(0);
        await context.Effect(
            "pay",
            EffectClass.Keyed,
            new { complaint.Order, refund.Cents },
            (key, token) => bank.PayAsync(key, refund.Cents, token)
        );
        return refund;
    }
}

// Stands in for a payment provider that honors idempotency keys.
public class Bank(string file)
{
    public async Task PayAsync(string key, int cents, CancellationToken token)
    {
        if (File.Exists(file) && File.ReadAllText(file).Contains(key))
        {
            Console.WriteLine("bank: already paid under this key");
            return;
        }
        File.AppendAllText(file, $"{cents} {key}\n");
        Console.WriteLine($"bank: paid {cents} cents");
        if (Environment.GetEnvironmentVariable("SLOW_BANK") is not null)
        {
            Console.WriteLine($"Now run: kill -9 {Environment.ProcessId}");
            await Task.Delay(TimeSpan.FromMinutes(4), token);
        }
    }
}

// Stands in for an LLM: it proposes the first number in the complaint.
public sealed class ScriptedModel : IChatClient
{
    public Task<ChatResponse> GetResponseAsync(IEnumerable<ChatMessage> messages, ChatOptions? options, CancellationToken token)
    {
        Console.WriteLine("model: called");
        var number = Regex.Match(messages.First(message => message.Role == ChatRole.User).Text, "[1-9][0-9]*");
        var json = $$"""{"cents":{{(number.Success ? number.Value : "0")}}}""";
        return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, json)));
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options,
        CancellationToken token
    ) => throw new NotSupportedException();

    public object? GetService(Type serviceType, object? serviceKey) => null;

    public void Dispose() { }
}
