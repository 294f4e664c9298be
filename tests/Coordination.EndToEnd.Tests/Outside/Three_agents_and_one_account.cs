using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Account = System.Collections.Generic.Dictionary<string, int>;

namespace Coordination.EndToEnd.Tests.Outside;

/// <summary>
/// Each agent reads the account, thinks, and writes it back with its own member raised by 1: first in a file, then as a shared record. COORDINATION_ACCOUNT_CHANGES
/// sets the changes of all three together.
/// </summary>
[Trait("req", "STA-01")]
[Trait("req", "STA-02"), Trait("tier", "wide")]
public sealed class Three_agents_and_one_account : IDisposable
{
    private static readonly string[] Types = ["status", "fees", "compliance"];
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);
    private static readonly int Each =
        int.Parse(Environment.GetEnvironmentVariable("COORDINATION_ACCOUNT_CHANGES") ?? "15", CultureInfo.InvariantCulture) / Types.Length;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("account-");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Without a file, the account is a shared record.</summary>
    public sealed record Change(int Id, int ThinkMs, string? File = null);

    public sealed record Changed(long? FencingToken);

    [Fact]
    public Task Lose_updates_without_a_record_and_none_with_it_on_SQLite() =>
        CompareAsync(c => c.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "account.db")), inDotnet: Types);

    [Fact, Trait("needs", "servers")]
    public async Task Lose_updates_without_a_record_and_none_with_it_on_servers_with_one_agent_in_Node()
    {
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        var script = Path.Combine(AppContext.BaseDirectory, "Outside", "account.mjs");
        Process? node = null;
        try
        {
            await CompareAsync(
                c => c.UseRabbitMq($"{broker}").UsePostgres(database),
                inDotnet: Types[..^1],
                started: () =>
                    node = Process.Start(new ProcessStartInfo("node", [script, $"{broker}", Types[^1]]) { UseShellExecute = false })
            );
        }
        finally
        {
            node?.Kill();
            node?.Dispose();
        }
    }

    public void Dispose() => folder.Delete(recursive: true);

    private async Task CompareAsync(Action<CoordinationBuilder> store, string[] inDotnet, Action? started = null)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(backbone =>
        {
            store(backbone);
            backbone.AddRuns();
        });
        foreach (var type in inDotnet)
            builder.Services.AddAgent<Editor>(type);
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Cancel);
        await host.StartAsync(Cancel);
        try
        {
            var runs = host.Services.GetRequiredService<RunClient>();
            // The broker returns an announcement until the host has declared its queue, and the agent in Node.js then exits.
            await KnownAsync(runs, inDotnet.Length);
            started?.Invoke();
            await KnownAsync(runs, Types.Length);
            await LoseUpdatesAsync(runs);
            await LoseNoneAsync(runs, host.Services.GetRequiredService<RecordClient>());
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }
    }

    private static Task KnownAsync(RunClient runs, int agents) =>
        Eventually.Until(
            async () => (await runs.GetAgentTypesAsync(Cancel)).Count == agents,
            TimeSpan.FromSeconds(60),
            $"{agents} agents to be known",
            Cancel
        );

    private async Task LoseUpdatesAsync(RunClient runs)
    {
        var file = Path.Combine(folder.FullName, "account.json");
        await File.WriteAllTextAsync(file, "{}", Cancel);

        var ended = await ChangeAsync(runs, type => Plan.Named("change").Step("change", type, new Change(17, ThinkMs: 50, file)));

        var account = JsonSerializer.Deserialize<Account>(await File.ReadAllTextAsync(file, Cancel))!;
        Report("without a record", account, ended.Length);
        account.Values.Sum().ShouldBeLessThan(ended.Length);
    }

    private static async Task LoseNoneAsync(RunClient runs, RecordClient records)
    {
        var ended = await ChangeAsync(
            runs,
            type => Plan.Named("change").Step("change", type, new Change(17, ThinkMs: 50)).Records("account/{/id}")
        );

        var history = await records.HistoryAsync("account/17", limit: 1_000, cancellationToken: Cancel);
        var account = history[0].As<Account>()!;
        Report("with a record", account, ended.Length);
        Types.Select(type => account.GetValueOrDefault(type)).ShouldAllBe(count => count == Each);
        Types.Select(type => history.Count(version => version.WrittenBy == type)).ShouldAllBe(count => count == Each);
        var tokens = history
            .Select(version => ended.Single(run => run.RunId == version.RunId).Outputs["change"].GetProperty("fencingToken").GetInt64())
            .ToList();
        tokens.ShouldBe(tokens.Distinct().OrderDescending());
    }

    private static async Task<RunInfo[]> ChangeAsync(RunClient runs, Func<string, PlanBuilder> plan)
    {
        var ids = await Task.WhenAll(
            Enumerable
                .Repeat(Types, Each)
                .SelectMany(types => types)
                .Select(type => runs.SubmitAsync(plan(type), cancellationToken: Cancel))
        );
        var ended = new List<RunInfo>();
        foreach (var id in ids)
            ended.Add(await runs.WaitAsync(id, MaxWait, Cancel));
        ended.ShouldAllBe(run => run.Status == "completed");
        return [.. ended];
    }

    private static void Report(string how, Account account, int completed) =>
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{how}: {completed} runs completed, {account.Values.Sum()} changes survived: {JsonSerializer.Serialize(account)}"
        );

    private sealed class Editor : IAgent<Change, Changed>
    {
        public async Task<Changed> ExecuteAsync(Change input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.File is { } file)
            {
                var account = await RaisedAsync(JsonSerializer.Deserialize<Account>(await File.ReadAllTextAsync(file, cancellationToken))!);
                await File.WriteAllTextAsync($"{file}.{context.RunId}", JsonSerializer.Serialize(account), cancellationToken);
                File.Move($"{file}.{context.RunId}", file, overwrite: true);
            }
            else
            {
                var record = context.Record<Account>($"account/{input.Id}");
                record.Set(await RaisedAsync(record.Value ?? new(StringComparer.Ordinal)));
            }
            return new Changed(context.FencingToken);

            async Task<Account> RaisedAsync(Account account)
            {
                await Task.Delay(input.ThinkMs, cancellationToken);
                account[context.AgentType] = account.GetValueOrDefault(context.AgentType) + 1;
                return account;
            }
        }
    }
}
