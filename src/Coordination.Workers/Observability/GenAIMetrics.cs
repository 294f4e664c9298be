using System.Diagnostics.Metrics;

namespace Coordination.Workers;

/// <summary>The client metrics of the OpenTelemetry conventions for GenAI, with the buckets that they advise. Each try counts, and a replay does not.</summary>
internal sealed class GenAIMetrics(Meter meter)
{
    private readonly Histogram<double> duration = meter.CreateHistogram(
        "gen_ai.client.operation.duration",
        "s",
        "Duration of one call of a model",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [.. Enumerable.Range(0, 14).Select(power => (1 << power) / 100.0)] }
    );

    private readonly Histogram<long> tokens = meter.CreateHistogram(
        "gen_ai.client.token.usage",
        "{token}",
        "Input and output tokens of one call of a model",
        tags: null,
        new InstrumentAdvice<long> { HistogramBucketBoundaries = [.. Enumerable.Range(0, 14).Select(power => 1L << (2 * power))] }
    );

    /// <param name="operation">The operation's name in the conventions.</param>
    /// <param name="request">The attributes of the provider and the request.</param>
    /// <param name="outcome">How the try has ended.</param>
    public void CallEnded(string operation, KeyValuePair<string, object?>[] request, JournalRecord outcome)
    {
        if (!duration.Enabled && !tokens.Enabled)
        {
            return;
        }

        KeyValuePair<string, object?>[] all =
        [
            new("gen_ai.operation.name", operation),
            .. request,
            new("gen_ai.response.model", outcome.Model),
            new("error.type", outcome.Code),
        ];
        var tags = Array.FindAll(all, tag => tag.Value is not (null or ""));
        duration.Record((outcome.DurationMs ?? 0) / 1_000.0, tags);
        if (outcome is { Model: not null, InputTokens: { } input })
        {
            tokens.Record(input, [.. tags, new("gen_ai.token.type", "input")]);
            if (operation == "chat")
            {
                tokens.Record(outcome.OutputTokens ?? 0, [.. tags, new("gen_ai.token.type", "output")]);
            }
        }
    }
}
