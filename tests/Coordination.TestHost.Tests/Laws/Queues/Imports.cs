using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>Plays customers who import under a limit for each key, and compares the <see cref="Archive"/> with plain queues.</summary>
internal sealed class Imports(Installation installation)
{
    public const string Pattern = "importer/*";

    /// <summary>Each looks like a pattern for, or an encoding of, another one.</summary>
    public static readonly string[] Keys = ["a*", "a%2A", "a/'b' \"c\""];
    public static readonly TimeSpan Deadline = TimeSpan.FromHours(1);

    private const Law Turns = Law.ALimitLetsRunsStartInOrder;

    private List<Import> imports = [];
    private int places;

    /// <summary>How many of the archive's calls have been checked.</summary>
    private int checkedCalls = installation.Archive.Calls.Count;

    private enum Stage
    {
        Waiting,
        Running,
        Ended,
    }

    public IReadOnlyList<Guid> Running => IdsOf(Stage.Running);

    public IReadOnlyList<Guid> Waiting => IdsOf(Stage.Waiting);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private RunClient People => installation.Operator.GetRequiredService<RunClient>();

    /// <summary>Sets or removes a limit without the real second that the public client waits.</summary>
    public static async Task SetLimitAsync(Installation installation, AdmissionScope scope, string name, int? atOnce)
    {
        await using var work = installation.Operator.GetRequiredService<IUnitOfWorkFactory>().Create(alone: true);
        if (atOnce is null)
            await AdmissionClient.RemoveAsync(work, AdmissionClient.IdOf(scope, name), Token);
        else
            await AdmissionClient.SetAsync(work, AdmissionClient.LimitOf(scope, name, new() { AtOnce = atOnce }), "operator", Token);
        await work.CommitAsync(Token);
    }

    public static async Task RequireEmptyQueuesAsync(Installation installation)
    {
        var units = installation.Operator.GetRequiredService<IUnitOfWorkFactory>();
        var left = await units.QueryAsync($"SELECT name FROM coordination.admission_queue", row => row.Text("name"), Token);
        Books.Require(left is [], Turns, $"All runs have ended, and these queues are not empty: {string.Join(", ", left)}");
    }

    public async Task LimitAsync(int? atOnce)
    {
        await SetLimitAsync(installation, AdmissionScope.Key, Pattern, atOnce);
        await installation.RefreshLimitsAsync();
        places = atOnce ?? int.MaxValue;
        Promote();
    }

    public async Task<Guid> SubmitAsync(string key, TimeSpan? deadline = null)
    {
        var options = new SubmitOptions { FairnessKey = key };
        Guid id = await installation.Runs.SubmitAsync(
            Archive.Importer,
            new("a file"),
            options,
            plan => plan.Within(deadline ?? Deadline),
            Token
        );
        imports.Add(new(id, key, Stage.Waiting));
        Promote();
        return id;
    }

    public async Task FinishAsync(Guid run)
    {
        var question = (await People.GetQuestionsAsync(run, Token)).Single();
        await People.AnswerAsync(run, question.StepId, question.QuestionId, true, "person", Token);
        Ended(run);
    }

    public async Task CancelAsync(Guid run)
    {
        await installation.Runs.CancelAsync(run, "customer", cancellationToken: Token);
        Ended(run);
    }

    public void Ended(params IReadOnlyList<Guid> runs)
    {
        imports = [.. imports.Select(one => runs.Contains(one.Id) ? one with { Stage = Stage.Ended } : one)];
        Promote();
    }

    /// <summary>Returns an action that takes the plain queues and the archive back to this moment.</summary>
    public Action Remember()
    {
        var (then, calls) = (imports.ToList(), installation.Archive.Calls);
        return () => (imports, installation.Archive.Calls, checkedCalls) = (then, calls, calls.Count);
    }

    /// <summary>Waits until exactly those runs ask their question that a plain queue would have started, and checks the calls since the last check.</summary>
    public async Task CheckAsync()
    {
        await installation.SettleAsync(async () => await DifferenceAsync() is null, Token);
        var difference = await DifferenceAsync();
        Books.Require(difference is null, Turns, $"{difference}");
        var calls = installation.Archive.Calls;
        foreach (var (index, (run, _)) in calls.Index().Skip(checkedCalls).Where(call => call.Item.IsFirst))
        {
            var ofKey = imports.Where(one => one.Key == imports.Single(own => own.Id == run).Key).Select(one => one.Id).ToList();
            var before = calls.Take(index).Where(call => ofKey.Contains(call.Run)).ToList();
            var overlap = 1 + before.Sum(call => call.IsFirst ? 1 : -1);
            Books.Require(overlap <= places, Turns, $"{overlap} imports of one key overlap under a limit of {places}.");
            Books.Require(
                places > 1 || before.TrueForAll(call => ofKey.IndexOf(call.Run) < ofKey.IndexOf(run) || !call.IsFirst),
                Turns,
                $"Import {ofKey.IndexOf(run)} of its key has started after a later one."
            );
        }

        checkedCalls = calls.Count;
    }

    public async Task DrainAsync()
    {
        while (Running is [_, ..] running)
        {
            foreach (var run in running)
                await FinishAsync(run);
            await CheckAsync();
        }

        await RequireEmptyQueuesAsync(installation);
    }

    private async Task<string?> DifferenceAsync()
    {
        var asking = (await People.GetQuestionsAsync(cancellationToken: Token)).Select(question => question.RunId).ToHashSet();
        var calls = installation.Archive.Calls;
        foreach (var (index, (id, key, expected)) in imports.Index())
        {
            var isOpen = calls.Contains((id, true)) && !calls.Contains((id, false));
            var run = await installation.Runs.GetAsync(id, Token);
            var isAsExpected = expected switch
            {
                Stage.Waiting => run is { IsTerminal: false } && !calls.Contains((id, true)),
                Stage.Running => isOpen && asking.Contains(id),
                _ => run is { IsTerminal: true } && !isOpen,
            };
            if (!isAsExpected)
                return $"Import {index} of key {key} should be {expected}. It is {run?.Status}, and {(isOpen ? "open" : "not open")} in the archive.";
        }

        return null;
    }

    private void Promote()
    {
        for (var index = 0; index < imports.Count; index++)
        {
            var next = imports[index];
            if (next.Stage == Stage.Waiting && imports.Count(one => one.Key == next.Key && one.Stage == Stage.Running) < places)
                imports[index] = next with { Stage = Stage.Running };
        }
    }

    private List<Guid> IdsOf(Stage stage) => [.. imports.Where(one => one.Stage == stage).Select(one => one.Id)];

    private sealed record Import(Guid Id, string Key, Stage Stage);
}
