using Coordination.Testing;
using TicketTriage.Agents;

namespace Coordination.TicketTriage.Tests;

[Trait("needs", "model-server"), Trait("long", "models")]
public sealed class When_the_program_asks_a_real_server : IDisposable
{
    private const int Tickets = 10;

    private readonly string folder = Directory.CreateTempSubdirectory("ticket-triage").FullName;

    [Fact]
    public async Task The_fraud_agent_reads_each_payment_history_and_no_ticket_falls_back_to_the_rules()
    {
        var token = TestContext.Current.CancellationToken;
        await using var server = await LlamaServer.StartAsync([], token);
        var file = Path.Combine(folder, "tickets.jsonl");
        await File.WriteAllLinesAsync(file, File.ReadLines(Path.Combine(AppContext.BaseDirectory, "tickets.jsonl")).Take(Tickets), token);

        var output = await SampleProgram.RunAsync(
            folder,
            ["--tickets", file, "--chat-endpoint", $"{new Uri(server.Endpoint, "v1")}", "--chat-model", LlamaServer.Model]
        );

        var reads = $"SELECT COUNT(DISTINCT run_id) FROM coord_v1_journal WHERE kind = 'outcome' AND tool LIKE '{FraudAgent.HistoryTool}%'";
        SampleProgram.Query(folder, reads).ShouldBe(Tickets);
        output.ShouldContain($"Fallbacks to the rules: 0 of {Tickets} tickets.", string.Join('\n', output));
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
