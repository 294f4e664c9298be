using Coordination.Testing;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>What happens to the requests of one customer.</summary>
/// <param name="Seed">Names the history and its customer.</param>
/// <param name="KeepConversations">The host's setting, which is shorter or longer than the retention of runs.</param>
/// <param name="Operations">The steps.</param>
internal sealed record History(int Seed, TimeSpan KeepConversations, IReadOnlyList<Operation> Operations)
{
    /// <summary>The conversational agent that has <c>KeepModelAnswers</c>. The other one does not.</summary>
    public Channel KeepsAnswers { get; init; } = Channel.Hosted;

    /// <summary>Whether its caller uses the HTTP API wherever that can express a request.</summary>
    public bool UsesHttp { get; init; }

    /// <summary>The release whose defaults its installation has.</summary>
    public string Defaults
    {
        get => field ?? TestDefaults.OfSeed(Seed);
        init;
    }

    /// <summary>Removes and simplifies operations for as long as the history breaks the same law.</summary>
    public static async Task<Trial> ShrinkAsync(Trial failed, Func<History, Task<Trial>> runAsync)
    {
        for (var hasShrunk = true; hasShrunk; )
        {
            hasShrunk = false;
            for (var index = failed.Applied.Count - 1; index >= 0; index = Math.Min(index, failed.Applied.Count) - 1)
            {
                foreach (var simpler in (failed.History with { Operations = failed.Applied }).SimplerAt(index))
                {
                    if (await runAsync(simpler) is { Violation: { } violation } trial && violation.Law == failed.Violation!.Law)
                    {
                        (failed, hasShrunk) = (trial, true);
                        break;
                    }
                }
            }
        }

        return failed;
    }

    private IEnumerable<History> SimplerAt(int index) =>
        Operations[index]
            .Parts.Select(part => new[] { part })
            .Prepend([])
            .Select(replacement => this with { Operations = [.. Operations.Take(index), .. replacement, .. Operations.Skip(index + 1)] });
}
