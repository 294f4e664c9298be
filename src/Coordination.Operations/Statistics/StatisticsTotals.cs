using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Operations;

/// <summary>What happened to runs, or to the steps of an agent type, in some time. Figures of two times add up to those of both.</summary>
internal sealed class StatisticsTotals
{
    /// <summary>Of all runs: what is not an agent type's.</summary>
    public const string Runs = "";

    /// <summary>Causes that one point tells apart; agents make up their own.</summary>
    public const int MaxCauses = 20;

    /// <summary>What further causes are counted as.</summary>
    public const string OtherCauses = "OTHER";

    private const int LongestCause = 100;
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    /// <summary>Runs accepted.</summary>
    public long Started { get; set; }

    /// <summary>Steps done, or runs that ended well.</summary>
    public long Done { get; set; }

    /// <summary>Failed attempts, or runs, by their reason.</summary>
    public Dictionary<string, long> Failed { get; init; } = new(StringComparer.Ordinal);

    /// <summary>How long attempts were on their way to a worker and back.</summary>
    public Dictionary<int, long> Waited { get; init; } = [];

    /// <summary>How long workers had them, or how long runs took.</summary>
    public Dictionary<int, long> Worked { get; init; } = [];
    public long Tokens { get; set; }
    public long CostMicroUsd { get; set; }

    /// <summary>Model calls whose cost is unknown.</summary>
    public long UnknownCalls { get; set; }

    /// <summary>The most steps that were seen waiting at once; null: nobody looked, or none of this agent type waited.</summary>
    public int? Queue { get; set; }

    public void Fails(string? reason, long times = 1)
    {
        var cause = reason is null ? OtherCauses : reason[..Math.Min(reason.Length, LongestCause)];
        Count(Failed, Failed.Count < MaxCauses || Failed.ContainsKey(cause) ? cause : OtherCauses, times);
    }

    public static void Count<T>(Dictionary<T, long> counts, T what, long times = 1)
        where T : notnull => counts[what] = counts.GetValueOrDefault(what) + times;

    public StatisticsTotals Add(StatisticsTotals more)
    {
        Started += more.Started;
        Done += more.Done;
        foreach (var (cause, times) in more.Failed)
            Fails(cause, times);
        foreach (var (bucket, times) in more.Waited)
            Count(Waited, bucket, times);
        foreach (var (bucket, times) in more.Worked)
            Count(Worked, bucket, times);
        Tokens += more.Tokens;
        CostMicroUsd += more.CostMicroUsd;
        UnknownCalls += more.UnknownCalls;
        Queue = more.Queue is null ? Queue : Math.Max(Queue ?? 0, more.Queue.Value);
        return this;
    }

    public string Write() => JsonSerializer.Serialize(this, Json);

    public static StatisticsTotals Read(string text) => JsonSerializer.Deserialize<StatisticsTotals>(text, Json) ?? new StatisticsTotals();
}
