using System.Globalization;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The shared records of one attempt, and its changes to them. Thread safe.</summary>
/// <param name="received">The records of the command; null if it has none.</param>
internal sealed class StepRecords(IReadOnlyDictionary<string, RecordValue>? received)
{
    private readonly Dictionary<string, RecordValue> stored = received?.ToDictionary(StringComparer.Ordinal) ?? new(StringComparer.Ordinal);
    private readonly Dictionary<string, JsonElement> changed = new(StringComparer.Ordinal);
    private readonly Lock gate = new();

    /// <summary>Null for an inline agent. The history has every read and change, so code that a replay skips keeps its changes.</summary>
    public StepScheduler? Scheduler { get; set; }

    /// <summary>Whether a value may have U+0000. A conversation's state may, because it travels in no message.</summary>
    public bool TakesNul { get; init; }

    /// <summary>Gets the description of a value that would not come back equal.</summary>
    public Action<CheckProblem> WarnOrRefuse
    {
        get => field ?? Scheduler!.Settings.WarnOrRefuse;
        set;
    }

    private Lock Gate => Scheduler?.Gate ?? gate;

    /// <summary>The changes for the reply; null if the step has no records.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Changes
    {
        get
        {
            lock (Gate)
            {
                return stored.Count == 0
                    ? null
                    : stored
                        .Keys.Where(name => Changed(name) is not null)
                        .ToDictionary(name => name, name => Changed(name)!.Value, StringComparer.Ordinal);
            }
        }
    }

    /// <summary>Adds a record unless the step has it. A test has no plan that names its records.</summary>
    public void Declare(string name, RecordValue record)
    {
        lock (Gate)
        {
            stored.TryAdd(name, record);
        }
    }

    public long VersionOf(string name)
    {
        lock (Gate)
        {
            return Stored(name).Version;
        }
    }

    public JsonElement? ValueOf(string name)
    {
        lock (Gate)
        {
            if (Scheduler is not { } scheduler)
            {
                return Latest(name);
            }

            var read = scheduler.Take(
                new Request(RequestKind.RecordRead, name, $"{Stored(name).Version}"),
                added => added with { Value = $"{LastChange(name)?.Number ?? 0}" }
            );
            return Parse(scheduler.History.Find(int.Parse(read.Request.Value!, CultureInfo.InvariantCulture))) ?? Stored(name).Value;
        }
    }

    /// <summary>Returns the newest value without recording a read.</summary>
    public JsonElement? Latest(string name)
    {
        lock (Gate)
        {
            return Changed(name) ?? Stored(name).Value;
        }
    }

    /// <param name="name">The record.</param>
    /// <param name="given">The value as the agent passed it, which identifies the change in a history.</param>
    /// <param name="change">Computes the stored value from the present one.</param>
    public void Change(string name, object? given, Func<JsonElement?, JsonElement> change)
    {
        lock (Gate)
        {
            if (Scheduler is { } scheduler)
            {
                var request = new Request(
                    RequestKind.RecordChange,
                    name,
                    $"{Stored(name).Version} {ArgumentHash.Of(given, scheduler.Settings.SortsSets)}"
                )
                {
                    Content = () => Divergence.NodeOf(WholeJson.Identifying(given)),
                };
                scheduler.Take(request, added => added with { Value = Checked(name, change(Latest(name))).GetRawText() });
            }
            else
            {
                changed[name] = Checked(name, change(Latest(name)));
            }
        }
    }

    private static JsonElement? Parse(RequestState? change) => change is null ? null : JsonElement.Parse(change.Request.Value!);

    private JsonElement Checked(string name, JsonElement value) =>
        RecordTable.Fault(stored.Keys.Select(one => (one, one == name ? value : Latest(one)))) is { } fault
            ? throw EffectScope.Nested(new PermanentFailure($"The record was not changed: {fault}.", ReasonCode.ContractInvalid))
            : value;

    private JsonElement? Changed(string name) => changed.TryGetValue(name, out var value) ? value : Parse(LastChange(name));

    // A compensation releases its locks between late retries, so it can get a newer version, to which its earlier changes do not apply.
    private RequestState? LastChange(string name) =>
        Scheduler
            ?.History.Named(RequestKind.RecordChange, name)
            .LastOrDefault(change =>
                !change.IsWithdrawn && change.Request.Hash!.StartsWith($"{Stored(name).Version} ", StringComparison.Ordinal)
            );

    private RecordValue Stored(string name) =>
        stored.GetValueOrDefault(name)
        ?? throw EffectScope.Nested(
            new PermanentFailure(
                $"The plan does not name the record {LockNames.Quoted(name)} for this step: add it to the step's records. "
                    + (
                        stored.Count == 0
                            ? "The step has none."
                            : $"The step has {string.Join(", ", stored.Keys.Select(LockNames.Quoted))}."
                    ),
                ReasonCode.ContractInvalid
            )
        );
}
