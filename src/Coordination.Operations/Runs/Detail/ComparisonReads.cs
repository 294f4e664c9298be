using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Reads two runs and compares them. A large value is loaded only if its hash differs between the runs.</summary>
internal sealed class ComparisonReads(Reads reads, RunPageReads page)
{
    private const long MaxLoadedBytes = 32 * 1024 * 1024;

    /// <summary>After this many differences, further steps name only the parts that differ.</summary>
    private const int MaxListed = 2_000;

    private readonly RunValueReads values = new(reads);
    private readonly BodyReader bodies = reads.Bodies;

    /// <param name="a">The first run.</param>
    /// <param name="b">The second run.</param>
    /// <param name="withValues">Includes payloads. The caller checks the role and writes the audit entries.</param>
    /// <param name="ignored">Names of JSON members whose differences are incidental.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async Task<RunComparison> CompareAsync(
        RunFile a,
        RunFile b,
        bool withValues,
        IReadOnlySet<string> ignored,
        CancellationToken cancellationToken
    )
    {
        if ((a.Erasure ?? b.Erasure) is { } erasure)
            throw erasure.Refuse("it cannot be compared");
        var (valuesA, valuesB) = (await values.OfAsync(a, cancellationToken), await values.OfAsync(b, cancellationToken));
        var json = new JsonComparer(valuesA.Generated, valuesB.Generated, ignored);
        var steps = new Dictionary<string, StepValueDifferences>(StringComparer.Ordinal);
        var (loadedBytes, listedSoFar) = (0L, 0);
        var reused = a.ReusedSteps.Concat(b.ReusedSteps).ToHashSet(StringComparer.Ordinal);
        foreach (var (id, first) in valuesA.Steps)
        {
            if (!valuesB.Steps.TryGetValue(id, out var second))
                continue;
            cancellationToken.ThrowIfCancellationRequested();
            var (left, right) = reused.Contains(id) ? (OnlyOutput(first), OnlyOutput(second)) : (first, second);
            var (pairs, isPartial) = (new List<ValuePair>(), !left.HasAllCalls || !right.HasAllCalls);
            foreach (var pair in ValueComparison.Pairs(left, right, json))
            {
                var whole = await WholeAsync(pair);
                isPartial |= whole is null;
                pairs.Add(whole ?? pair);
            }
            var isFull = listedSoFar >= MaxListed;
            var (listed, hasMore) = ValueComparison.Differences(pairs, json, withValues && !isFull);
            listedSoFar += listed.Count;
            steps[id] = new StepValueDifferences(
                [.. listed, .. ValueComparison.UsageOf(left.Activity, right.Activity)],
                isPartial,
                hasMore || (withValues && isFull && listed.Count > 0)
            );
        }
        return RunCompare.Of(
            (await page.SummaryAsync(a.Run.RunId, cancellationToken)).Run,
            a,
            (await page.SummaryAsync(b.Run.RunId, cancellationToken)).Run,
            b,
            steps
        );

        // Returns null if a value is missing or too large. The references are then compared, whose hashes differ.
        async Task<ValuePair?> WholeAsync(ValuePair pair)
        {
            if (!(BodyReference.IsIn(pair.A) || BodyReference.IsIn(pair.B)) || json.AreEquivalent(pair.A, pair.B))
                return pair;
            var bytes = SizeOf(pair.A) + SizeOf(pair.B);
            if (loadedBytes + bytes > MaxLoadedBytes)
                return null;
            loadedBytes += bytes;
            try
            {
                return pair with { A = await LoadAsync(a, pair.A), B = await LoadAsync(b, pair.B) };
            }
            catch (Exception error) when (error is BodyFault or JsonException)
            {
                return null;
            }
        }

        async Task<JsonElement?> LoadAsync(RunFile file, JsonElement? value) =>
            value is { } stored ? await bodies.WholeAsync(file.Run.RunId, stored, "value", cancellationToken) : null;

        static StepValues OnlyOutput(StepValues step) =>
            new(null, step.Output, null, new StepActivity(step.Activity.RunId, step.Activity.StepId));

        static long SizeOf(JsonElement? value) => value is { } stored ? Math.Max(0, BodyReference.WholeSizeOf(stored)) : 0;
    }
}
