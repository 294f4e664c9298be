using System.Runtime.CompilerServices;
using Coordination.Workers;

namespace Coordination.Host.Models;

/// <summary>Runs the probes against a server, and then judges what the journal has recorded of them.</summary>
internal sealed class ModelCheck(ModelServer server, IReadOnlyDictionary<string, ModelPrice>? prices, TimeSpan timeout)
{
    private static readonly TimeSpan EngineTime = TimeSpan.FromSeconds(30);

    private readonly List<Trial> trials = [];

    public static int MostCalls => Probe.All.Sum(probe => probe.MostCalls);

    public int Calls => trials.Sum(trial => trial.Model.Calls);

    private List<Trial> Passed => trials.FindAll(trial => trial.Result is not null);

    public async IAsyncEnumerable<CheckLine> RunAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var http = server.Connect();
        using var sdk = server.Client(http);
        await using var engine = new ProbeEngine();
        await engine.StartAsync(prices, cancellationToken);
        string? obstacle = null;
        foreach (var probe in Probe.All)
        {
            if (obstacle is not null)
            {
                yield return CheckLine.Skipped(probe.Name, $"The check {obstacle} failed.");
                continue;
            }

            using var model = new LimitedModel(sdk, server, probe.MostCalls, timeout);
            var trial = new Trial(probe, model);
            trials.Add(trial);
            await engine.RunAsync(trial, timeout * probe.MostCalls + EngineTime, cancellationToken);
            if (trial.Result is null && (probe == Probe.PlainText || model.Fault?.Remedy is not null))
                obstacle = probe.Name;
            yield return Judge(trial);
        }

        yield return Passed.Count == 0 ? Unanswered("replay") : Replay();
        yield return Passed.Count == 0 ? Unanswered("usage") : Usage();
        yield return Passed.Count == 0 ? Unanswered("price") : Price();

        static CheckLine Unanswered(string name) => CheckLine.Skipped(name, "The model gave no usable answer.");
    }

    private CheckLine Judge(Trial trial)
    {
        var (probe, model) = trial;
        if (trial.Result is { } result)
            return CheckLine.Passed(probe.Name, server.Secrets.Hide(result));
        if (model.Fault is { } fault)
            return CheckLine.Failed(probe.Name, fault.Detail, fault.Remedy ?? probe.Remedy);

        // The journal has the error for which the worker wanted to call again.
        var retried = model.IsExhausted ? trial.Journal.FirstOrDefault(line => line.Code is not null)?.Detail : null;
        var detail = retried ?? trial.Run?.Detail ?? "The step did not end.";
        return CheckLine.Failed(probe.Name, CallFault.Sentence(server.Secrets.Hide(detail)), probe.Remedy);
    }

    private CheckLine Replay() =>
        NamesOf(trial => trial.Run?.Status != RunInfo.Completed || trial.Model.IsExhausted || trial.Model.Calls != trial.CallsBeforeReplay)
            is { } differing
            ? CheckLine.Failed(
                "replay",
                $"The journal did not replay: {differing}.",
                "Report this as a bug in Coordination, with the server's name."
            )
            : CheckLine.Passed("replay", $"{Passed.Count} step(s) ran again from the journal, without a call.");

    private CheckLine Usage()
    {
        var lines = trials.SelectMany(trial => trial.Journal).ToList();
        return NamesOf(LacksUsage) is { } unmetered
            ? CheckLine.Failed(
                "usage",
                $"The server reported no tokens for: {unmetered}.",
                "Turn on usage reports in the server or gateway. Without them, budgets count estimates."
            )
            : CheckLine.Passed(
                "usage",
                $"{lines.Sum(line => line.InputTokens)} input and {lines.Sum(line => line.OutputTokens)} output tokens."
            );
    }

    private CheckLine Price()
    {
        if (prices is null)
            return CheckLine.Skipped(
                "price",
                "No price list was given.",
                "Give --prices FILE. A budget in dollars needs the model's price."
            );
        if (Passed.TrueForAll(LacksUsage))
            return CheckLine.Skipped("price", "A cost needs the usage.");
        var cost = trials.Select(trial => trial.Run?.Cost.Own ?? Spend.None).Aggregate((sum, one) => sum.Plus(one));
        return trials.Exists(trial => trial.Journal.Any(line => line is { InputTokens: > 0, CostMicroUsd: not null }))
            ? CheckLine.Passed("price", $"The calls cost {cost}.")
            : CheckLine.Failed(
                "price",
                "The list has no price for this model.",
                "Add an entry with its name; see `coordination prices import --help`."
            );
    }

    private static bool LacksUsage(Trial trial) => trial.Journal.Count(line => line.InputTokens > 0) < trial.CallsBeforeReplay;

    /// <summary>Names the passed probes that meet the condition; null if there are none.</summary>
    private string? NamesOf(Predicate<Trial> condition) =>
        Passed.FindAll(condition) is [_, ..] found ? string.Join(", ", found.Select(trial => trial.Probe.Name)) : null;
}
