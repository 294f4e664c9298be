namespace Coordination.Operations;

/// <summary>A point in time of a span, for an agent type or all runs.</summary>
internal readonly record struct FigureKey(string Span, DateTimeOffset At, string AgentType);

/// <summary>What has to be added to points, in each span that still shows them.</summary>
internal sealed class FigurePoints(DateTimeOffset now)
{
    private readonly Dictionary<FigureKey, Figures> points = [];

    public IReadOnlyDictionary<FigureKey, Figures> All => points;

    public void Add(DateTimeOffset at, string agentType, Figures figures)
    {
        foreach (var span in FigureSpan.All.Where(span => at >= span.FirstAt(now)))
        {
            var key = new FigureKey(span.Name, span.PointOf(at), agentType);
            points[key] = points.GetValueOrDefault(key, new Figures()).Add(figures);
        }
    }
}
