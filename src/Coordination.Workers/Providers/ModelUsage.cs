namespace Coordination.Workers;

/// <summary>What a provider bills for one answer, in the same terms for all providers. Pure.</summary>
/// <param name="Input">All input tokens, including those read from and written to the cache.</param>
/// <param name="Output">All output tokens, including reasoning.</param>
internal sealed record ModelUsage(long Input, long Output)
{
    public long Cached { get; init; }

    /// <summary>The input tokens written to the cache, including <see cref="WrittenForHour"/>.</summary>
    public long Written { get; init; }
    public long WrittenForHour { get; init; }

    /// <summary>
    /// The provider's further requests to the model, such as a compaction. <see cref="Input"/> and <see cref="Output"/> include them, but each has
    /// the rates of its own prompt's length.
    /// </summary>
    public IReadOnlyList<ModelUsage> Iterations { get; init; } = [];

    /// <summary>The web searches that the provider has run.</summary>
    public long Searches { get; init; }

    /// <summary>The service tier that has answered; null for the standard one.</summary>
    public string? Tier { get; init; }

    /// <summary>What a gateway says that it has charged. It may lack what the seller behind the gateway bills directly.</summary>
    public decimal? ReportedUsd { get; init; }

    /// <summary>Whether the provider bills something that no price describes, or has left out a count.</summary>
    public bool HasUnpricedParts { get; init; }

    /// <summary>Whether the price or the counts may not be those that the provider bills.</summary>
    public bool IsUncertain { get; init; }

    /// <summary>Returns the cost in millionths of a US dollar, and one of <see cref="CostNotes"/> if it is not exact.</summary>
    public (long MicroUsd, string? Note) CostAt(ModelPrice standard)
    {
        if (Iterations.Count == 0 || ReportedUsd is not null)
        {
            return CostOfOneAt(standard);
        }

        var own = this with { Input = Input - Iterations.Sum(one => one.Input), Output = Output - Iterations.Sum(one => one.Output) };
        var costs = Iterations.Select(one => one with { Tier = Tier }).Prepend(own).Select(one => one.CostOfOneAt(standard)).ToList();
        var notes = costs.Select(cost => cost.Note).OfType<string>().ToList();
        return (
            (long)Math.Min(costs.Sum(cost => (decimal)cost.MicroUsd), long.MaxValue),
            notes.Contains(JournalKind.CostIsApproximate) ? JournalKind.CostIsApproximate : notes.FirstOrDefault()
        );
    }

    private (long MicroUsd, string? Note) CostOfOneAt(ModelPrice standard)
    {
        var ofTier = Tier switch
        {
            "priority" => standard.Priority,
            "flex" => standard.Flex,
            _ => null,
        };
        // A tier's price does not apply to a long prompt unless it has rates for those, too.
        var fits = ofTier is not null && (standard.For(Input) == standard || ofTier.For(Input) != ofTier);
        var price = (fits ? ofTier! : standard).For(Input);
        var hour = price.HourCacheWritePerMillion;
        var atHourRate = hour is null ? 0 : Math.Clamp(WrittenForHour, 0, Math.Max(0, Math.Min(Written, Input - Cached)));
        var cost =
            (decimal)(price with { LongContext = null }).Of(Input - atHourRate, Cached, Output, Written - atHourRate)
            + (decimal)atHourRate * (hour ?? 0) / 1_000_000
            + (decimal)Searches * (standard.WebSearchPerThousand ?? 0) / 1_000;
        if (ReportedUsd is > 0 and <= 10_000 and var reported && Money.Micro(reported) >= Math.Floor(cost))
        {
            return (Money.Micro(reported), null);
        }

        var isLow =
            HasUnpricedParts
            || (Tier == "priority" && !fits)
            || (Written > atHourRate && price.CacheWritePerMillion is null)
            || (WrittenForHour > 0 && hour is null)
            || (Searches > 0 && standard.WebSearchPerThousand is null);
        var mayBeHigh =
            IsUncertain
            || ReportedUsd is not null
            || (Tier is not (null or "priority") && !fits)
            || (Cached > 0 && price.CachedInputPerMillion is null);
        var isFree = standard is { InputPerMillion: 0, OutputPerMillion: 0 } && Searches == 0;
        var note =
            isFree ? null
            : mayBeHigh ? JournalKind.CostIsApproximate
            : isLow ? JournalKind.CostIsLowerBound
            : null;
        return ((long)Math.Min(Math.Round(cost), long.MaxValue), note);
    }
}
