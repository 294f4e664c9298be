namespace Coordination.Operations;

/// <summary>
/// Combines the spend alerts of the customers under one rule, so that a receiver gets one notification an hour for each kind of alert. Agent types
/// stay apart, because they choose the team that is notified. Pure.
/// </summary>
internal static class RuleAttention
{
    public static IEnumerable<Attention> Of(IReadOnlyList<SpendAlert> alerts) =>
        alerts
            .GroupBy(alert =>
                alert.Rule is null ? alert.Id : $"{alert.Kind} {alert.Rule} {alert.AgentType} {alert.RaisedAt.UtcDateTime:yyyy-MM-dd HH}"
            )
            .Select(same => Of([.. same.OrderBy(alert => alert.RaisedAt)]) with { Topic = same.Key });

    private static Attention Of(List<SpendAlert> same)
    {
        var first = AttentionList.Of(same[0]);
        return same[0].Rule is not { } rule
            ? first
            : first with
            {
                Detail =
                    $"{first.Detail} This concerns {same.Count} budget(s) of the rule {rule} so far. "
                    + "Others of the same hour get no notification of their own; `coordination budgets list` shows all.",
                Href = same.Count == 1 ? first.Href : "/spend",
                Count = same.Count,
            };
    }
}
