using System.Globalization;
using System.Text;
using OpenTelemetry.Metrics;

namespace Coordination.Telemetry;

/// <summary>
/// Writes metrics in Prometheus's text format 0.0.4, under the names that Prometheus gives them when they arrive over OTLP. OpenTelemetry's own exporter
/// for programs without ASP.NET Core is not meant for production.
/// </summary>
internal static class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public static string Of(IEnumerable<Metric> metrics)
    {
        var text = new StringBuilder();
        // Several meters of one name may have the same instrument, whose type may be declared only once.
        foreach (var family in metrics.GroupBy(NameOf, StringComparer.Ordinal))
        {
            var first = family.First();
            text.Append("# HELP ").Append(family.Key).Append(' ').Append(Escaped(first.Description)).Append('\n');
            text.Append("# TYPE ").Append(family.Key).Append(' ').Append(TypeOf(first)).Append('\n');
            foreach (var metric in family)
            {
                foreach (ref readonly var point in metric.GetMetricPoints())
                {
                    Write(text, family.Key, metric.MetricType, point);
                }
            }
        }

        return text.ToString();
    }

    private static string TypeOf(Metric metric) =>
        metric.MetricType switch
        {
            MetricType.LongSum or MetricType.DoubleSum => "counter",
            MetricType.Histogram => "histogram",
            _ => "gauge",
        };

    private static string NameOf(Metric metric)
    {
        var unit = metric.Unit switch
        {
            "s" => "_seconds",
            "ms" => "_milliseconds",
            _ => "",
        };
        return Identifier(metric.Name) + unit + (TypeOf(metric) == "counter" ? "_total" : "");
    }

    private static void Write(StringBuilder text, string name, MetricType type, in MetricPoint point)
    {
        var labels = new List<string>();
        foreach (var (key, value) in point.Tags)
        {
            labels.Add(Label(key, value));
        }

        if (type != MetricType.Histogram)
        {
            Line(text, name, labels, ValueOf(type, point));
            return;
        }

        var below = 0L;
        foreach (var bucket in point.GetHistogramBuckets())
        {
            below += bucket.BucketCount;
            Line(text, $"{name}_bucket", [.. labels, Label("le", Number(bucket.ExplicitBound))], below);
        }

        Line(text, $"{name}_sum", labels, point.GetHistogramSum());
        Line(text, $"{name}_count", labels, point.GetHistogramCount());
    }

    private static double ValueOf(MetricType type, in MetricPoint point) =>
        type switch
        {
            MetricType.LongGauge => point.GetGaugeLastValueLong(),
            MetricType.DoubleGauge => point.GetGaugeLastValueDouble(),
            MetricType.LongSum or MetricType.LongSumNonMonotonic => point.GetSumLong(),
            _ => point.GetSumDouble(),
        };

    private static void Line(StringBuilder text, string name, List<string> labels, double value) =>
        text.Append(name).Append(labels.Count == 0 ? "" : $"{{{string.Join(',', labels)}}}").Append(' ').Append(Number(value)).Append('\n');

    private static string Label(string key, object? value)
    {
        var plain = value is bool truth ? (truth ? "true" : "false") : Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        return $"{Identifier(key)}=\"{Escaped(plain).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
    }

    private static string Number(double value) =>
        value switch
        {
            double.PositiveInfinity => "+Inf",
            double.NegativeInfinity => "-Inf",
            _ => value.ToString(CultureInfo.InvariantCulture),
        };

    private static string Identifier(string name) => string.Concat(name.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));

    private static string Escaped(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);
}
