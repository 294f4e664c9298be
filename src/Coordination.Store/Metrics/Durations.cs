using System.Diagnostics.Metrics;

namespace Coordination.Store;

/// <summary>Creates duration histograms whose buckets give useful percentiles from a millisecond to a week.</summary>
internal static class Durations
{
    private static readonly double[] Seconds =
    [
        0.001,
        0.0025,
        0.005,
        0.01,
        0.025,
        0.05,
        0.1,
        0.25,
        0.5,
        1,
        2.5,
        5,
        10,
        30,
        60,
        300,
        900,
        3_600,
        14_400,
        86_400,
        604_800,
    ];

    public static Histogram<double> CreateDuration(this Meter meter, string name, string description) =>
        Create(meter, name, "s", description, Seconds);

    /// <summary>As <see cref="CreateDuration"/>, for an instrument that has always counted milliseconds.</summary>
    public static Histogram<double> CreateDurationInMs(this Meter meter, string name, string description) =>
        Create(meter, name, "ms", description, [.. Seconds.Select(bound => bound * 1_000)]);

    private static Histogram<double> Create(Meter meter, string name, string unit, string description, double[] bounds) =>
        meter.CreateHistogram(name, unit, description, tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });
}
