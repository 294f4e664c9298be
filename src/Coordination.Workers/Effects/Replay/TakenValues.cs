using System.Globalization;

namespace Coordination.Workers;

/// <summary>The times, ids and random numbers that an agent takes from its context. A replay gets the same values.</summary>
internal sealed class TakenValues(StepJournal journal, Func<double> random)
{
    /// <summary>Returns the tool under which the journal shows a request's value; null if it does not.</summary>
    public static string? ToolOf(Request request) =>
        (request.Kind, request.Name) switch
        {
            (RequestKind.Value, nameof(Now)) => JournalKind.TimeTool,
            (RequestKind.Value, nameof(NewId)) => JournalKind.IdTool,
            (RequestKind.Value, nameof(NextRandom)) => JournalKind.RandomTool,
            (RequestKind.Sleep, _) => JournalKind.SleepTool,
            _ => null,
        };

    public DateTimeOffset Now() =>
        DateTimeOffset.Parse(Take(nameof(Now), () => $"{journal.Now:O}"), CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind);

    public Guid NewId() => Guid.Parse(Take(nameof(NewId), () => Guid.CreateVersion7().ToString("D")));

    public double NextRandom() =>
        double.Parse(Take(nameof(NextRandom), () => random().ToString("R", CultureInfo.InvariantCulture)), CultureInfo.InvariantCulture);

    private string Take(string name, Func<string> make) => journal.Policy.TakeValue(new Request(RequestKind.Value, name), make);
}
