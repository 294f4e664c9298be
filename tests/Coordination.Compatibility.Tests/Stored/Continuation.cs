using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Today's program on stored data, with the agents of then and a bank that remembers. Agents of a stored team run under its login.</summary>
internal sealed class Continuation : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-bank-");
    private readonly StoredWork work;
    private readonly WebApplication app;
    private readonly WebApplication[] teams;
    private HttpClient? monitor;

    public Continuation(StoredDatabase database)
    {
        work = database.Work;
        var book = Path.Combine(folder.FullName, "bank.txt");
        File.WriteAllLines(book, work.Bank);
        Bank = new Bank(book);
        Bank.Calls.Restore(work.Calls);
        teams = [.. database.Teams.Where(team => team.Stored.Agents != default).Select(team => Build(team.Use, team.Stored.Agents))];
        app = Build(database.Use, teams is [] ? Part.All : Part.Services, services => services.AddErasureClient());

        WebApplication Build(Func<CoordinationBuilder, CoordinationBuilder> on, Part parts, Action<IServiceCollection>? more = null) =>
            Installation.Build(
                on,
                parts,
                Bank,
                new Pace(notes: null),
                workers => workers.PollInterval = TimeSpan.FromMilliseconds(100),
                more
            );
    }

    public Bank Bank { get; }

    public RunClient Runs => app.Services.GetRequiredService<RunClient>();

    public BallotClient Ballots => app.Services.GetRequiredService<BallotClient>();

    public StopClient Stops => app.Services.GetRequiredService<StopClient>();

    public BudgetClient Budgets => app.Services.GetRequiredService<BudgetClient>();

    public EffectClient Effects => app.Services.GetRequiredService<EffectClient>();

    public T Get<T>()
        where T : notnull => app.Services.GetRequiredService<T>();

    public Task MigrateAsync(CancellationToken ct) => app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: ct);

    public async Task StartAsync(CancellationToken ct)
    {
        await app.StartAsync(ct);
        await Task.WhenAll(teams.Select(team => team.StartAsync(ct)));
        monitor = new HttpClient { BaseAddress = new Uri($"{app.Urls.First()}/coordination/api/v1/") };
    }

    /// <summary>What the monitor's API says.</summary>
    public Task<JsonElement> AskAsync(string path) => monitor!.GetFromJsonAsync<JsonElement>(path);

    /// <summary>Says what became of an effect, once the step waits for it.</summary>
    public async Task ResolveAsync(string run, CancellationToken ct)
    {
        await WaitsForPersonAsync(run, ct);
        var doubt = (await Effects.ListAsync(work.Runs[run], "indoubt", cancellationToken: ct)).ShouldHaveSingleItem();
        var answer = new
        {
            verdict = "happened",
            result = new Receipt(run),
            by = "ann",
        };
        await Runs.AnswerAsync(work.Runs[run], "pay", doubt.QuestionId, answer, "ann", ct);
    }

    public async Task AnswerAsync(string run, string question, string answer, CancellationToken ct)
    {
        await WaitsForPersonAsync(run, ct);
        await Runs.AnswerAsync(work.Runs[run], "pay", question, answer, "ann", ct);
    }

    public async Task RetryDeadLettersAsync(int count, CancellationToken ct)
    {
        var letters = app.Services.GetRequiredService<IDeadLetters>();
        var parked = await letters.ListAsync(new LetterFilter(), 10, ct);
        parked.Count.ShouldBe(count);
        foreach (var letter in parked)
            (await letters.RetryAsync(letter.Id, "ann", ct)).ShouldBeTrue();
    }

    /// <summary>The run as it ended, or as it stands when its time is up: the test says what is wrong with all of them.</summary>
    public async Task<string> EndAsync(Guid run, CancellationToken ct)
    {
        try
        {
            await Runs.WaitAsync(run, MaxWait, ct);
        }
        catch (TimeoutException)
        {
            // Shown as it is.
        }
        return await Runs.GetAsync(run, ct) is { } info ? string.Join(" ", [info.Status, .. info.Compensated]) : "unknown";
    }

    /// <summary>What is wrong with journals and records of ballots; a ballot that is still voted on shows none.</summary>
    public async Task<IReadOnlyList<string>> FaultsAsync(CancellationToken ct)
    {
        var faults = new List<string>();
        var waits = work.Waits.Select(wait => KeyValuePair.Create($"{wait.Case}", wait.RunId));
        foreach (var (name, run) in work.Runs.Concat(waits).Concat(work.TypedWork.Runs).Concat(work.Bookings))
        {
            if ((await Effects.VerifyAsync(run, ct)).Fault is { } fault)
                faults.Add($"{name}: {fault}");
        }
        foreach (var (name, ballot) in work.Ballots)
        {
            var lines = await Ballots.RecordAsync(ballot, ct);
            if (lines.Count > 0)
                faults.AddRange(BallotAudit.FaultsOf((await Ballots.GetAsync(ballot, ct))!, lines).Select(fault => $"{name}: {fault}"));
        }
        return faults;
    }

    /// <summary>Runs of which some effect was ever in doubt.</summary>
    public async Task<IReadOnlyList<string>> DoubtedAsync(CancellationToken ct)
    {
        var doubted = new List<string>();
        foreach (var (name, run) in work.Runs)
        {
            if ((await Effects.JournalAsync(run, cancellationToken: ct)).Any(line => line.Status == "indoubt"))
                doubted.Add(name);
        }
        return doubted;
    }

    public async ValueTask DisposeAsync()
    {
        monitor?.Dispose();
        using var soon = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        foreach (var program in teams.Append(app))
        {
            await program.StopAsync(soon.Token);
            await program.DisposeAsync();
        }
        folder.Delete(recursive: true);
    }

    private Task WaitsForPersonAsync(string run, CancellationToken ct) =>
        Eventually.Until(
            async () =>
                (await AskAsync($"runs/{work.Runs[run]}"))
                    .GetProperty("steps")
                    .EnumerateArray()
                    .Any(step => step.GetProperty("status").GetString() == "input-wait"),
            MaxWait,
            $"{run} to ask a person",
            ct
        );
}
