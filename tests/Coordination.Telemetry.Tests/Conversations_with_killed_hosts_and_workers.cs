using Coordination.Persistence;
using Coordination.Telemetry.Worker;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Telemetry.Tests;

/// <summary>Two hosts and two workers serve fifty conversations. Twice, one host and both workers are killed in mid-turn and replaced.</summary>
[Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("req", "WAL-04"), Trait("long", "overlap")]
public sealed class Conversations_with_killed_hosts_and_workers : IDisposable
{
    private const int Rounds = 3;
    private static readonly string[] Senders = ["phone", "laptop"];
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(120);

    private readonly List<ExportingProcess> processes = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Answer_every_message_once_in_order_and_with_exactly_the_earlier_history()
    {
        var broker = $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}";
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        await using var client = new ServiceCollection().AddLogging().AddCoordinationClient(database).BuildServiceProvider();
        var runs = client.GetRequiredService<RunClient>();
        var hosts = await Task.WhenAll(StartHostAsync(), StartHostAsync());
        var workers = await StartWorkersAsync(hangAt: 25);
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync(Token)).Contains("recaller"), MaxWait, "the agent type", Token);
        var chats = Enumerable.Range(0, 50).Select(number => runs.Conversation(Recaller.Contract, $"customer-{number}")).ToList();

        // Senders do not wait for answers, so turns queue behind those that a kill interrupts.
        List<Task<Sent[]>> sending = [SendAsync(round: 0)];
        for (var round = 1; round < Rounds; round++)
        {
            await sending[^1];
            await Eventually.Until(() => workers.Any(worker => worker.HasPrinted("hanging")), MaxWait, "a turn to hang", Token);
            // The workers die first, so that they leave enough of the next round for one of their replacements to hang.
            Array.ForEach(workers, worker => worker.Kill());
            sending.Add(SendAsync(round));
            hosts[round - 1].Kill();
            var replacement = StartHostAsync();
            workers = await StartWorkersAsync(hangAt: round < Rounds - 1 ? 25 : 0);
            await replacement;
        }

        var sent = (await Task.WhenAll(sending)).SelectMany(all => all).Distinct().ToList();
        var ends = await Task.WhenAll(sent.Select(one => runs.WaitAsync(one.RunId, MaxWait, Token)));

        ends.Where(end => end.Status != "completed").Select(end => $"{end.Status}, {end.Reason}: {end.Detail}").ShouldBeEmpty();
        sent.Count.ShouldBe(chats.Count * Senders.Length * Rounds, "a repeated id returns the same run");
        foreach (var chat in chats)
        {
            var turns = await chat.GetTurnsAsync(cancellationToken: Token);
            turns
                .Select(turn => new Sent(chat.Key, turn.MessageId, turn.RunId))
                .ShouldBe(sent.Where(one => one.Key == chat.Key), ignoreOrder: true);
            ShouldFollowEachOther(chat.Key, turns);
        }

        (await CountAsync("coord_v1_runs")).ShouldBe(sent.Count);
        (await CountAsync("run_history WHERE type = 'step-completed'")).ShouldBe(sent.Count);
        (await CountAsync("coord_v1_dead_letters")).ShouldBe(0);

        async Task<long> CountAsync(string rows) =>
            (
                await client
                    .GetRequiredService<IUnitOfWorkFactory>()
                    .QueryAsync(new Statement($"SELECT count(*) FROM coordination.{rows}"), row => row.GetInt64(0), Token)
            )[0];

        Task<ExportingProcess> StartHostAsync()
        {
            var url = $"http://127.0.0.1:{FreePort.Next()}";
            return StartAsync(
                "coordination.dll",
                ["host", "--migrate", "--urls", url, "--broker", broker, "--database", database],
                url,
                hangAt: 0
            );
        }

        Task<ExportingProcess[]> StartWorkersAsync(int hangAt) =>
            Task.WhenAll(
                Enumerable.Range(0, 2).Select(_ => StartAsync("Coordination.Telemetry.Worker.dll", [broker, database], "up", hangAt))
            );

        // Each sender sends its new message twice at once, and repeats its first one.
        Task<Sent[]> SendAsync(int round) =>
            Task.WhenAll(
                from chat in chats
                from sender in Senders
                from number in new[] { round, round, 0 }
                select SendOneAsync(chat, $"{number}-{sender}")
            );
    }

    public void Dispose() => processes.ForEach(process => process.Dispose());

    private static async Task<Sent> SendOneAsync(AgentConversation<Line, Recalled> chat, string id) =>
        new(chat.Key, id, await chat.SendAsync(new($"{chat.Key} {id}"), id, cancellationToken: Token));

    private static void ShouldFollowEachOther(string key, IReadOnlyList<ConversationTurn<Line, Recalled>> turns)
    {
        List<string> history = [];
        foreach (var (index, turn) in turns.Index())
        {
            (turn.Number, turn.Status, turn.Input.Text).ShouldBe((index + 1, TurnStatus.Completed, $"{key} {turn.MessageId}"));
            turn.MessageId.ShouldStartWith($"{index / Senders.Length}-");
            var reply = turn.Reply.ShouldNotBeNull();
            reply.Answer.ShouldStartWith($"{turn.Input.Text} by ");
            reply.History.ShouldBe(history);
            reply.State.ShouldBe(history.LastOrDefault(""));
            history.AddRange([turn.Input.Text, reply.Answer]);
        }
    }

    private async Task<ExportingProcess> StartAsync(string program, string[] arguments, string ready, int hangAt)
    {
        var process = new ExportingProcess(program, arguments, collector: "", ("HANG_AT", $"{hangAt}"));
        processes.Add(process);
        await Eventually.Until(() => process.HasPrinted(ready), MaxWait, $"{program} to start", Token);
        return process;
    }

    private sealed record Sent(string Key, string MessageId, Guid RunId);
}
