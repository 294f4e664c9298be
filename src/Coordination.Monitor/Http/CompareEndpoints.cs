using System.Net;

namespace Coordination.Monitor;

/// <summary>The comparison of two runs: where they differ for every viewer, and the values for payload readers.</summary>
internal static class CompareEndpoints
{
    private const int MaxIgnoreLength = 1_000;

    public static void MapCompare(this RouteGroupBuilder api)
    {
        api.MapGet(
                "/runs/compare",
                async (Guid a, Guid b, RunPageReads page, ComparisonReads reads, CancellationToken stop) =>
                    Answer.Of(
                        await reads.CompareAsync(
                            await page.FileAsync(a, stop),
                            await page.FileAsync(b, stop),
                            withValues: false,
                            Names(null),
                            stop
                        )
                    )
            )
            .IsOfOwnRun("a", "b");
        api.MapGet("/runs/compare/values", ValuesAsync).IsOfOwnRun("a", "b").Requires(MonitorRole.PayloadReader);
    }

    private static async Task<Answer<RunComparison>> ValuesAsync(
        Guid a,
        Guid b,
        string? ignore,
        HttpContext context,
        RunPageReads page,
        ComparisonReads reads,
        IAuditTrail audit,
        CancellationToken stop
    )
    {
        var ignored = Names(ignore);
        var (left, right) = (await page.FileAsync(a, stop), await page.FileAsync(b, stop));
        // Written first: nothing is shown that is not recorded.
        foreach (var run in new[] { left.Run.RunId, right.Run.RunId }.Distinct())
            await audit.WriteAsync(
                new AuditEntry(Admission.Of(context), AuditKind.PayloadRead, $"comparison of run {run}", run, "done"),
                stop
            );
        return Answer.Of(await reads.CompareAsync(left, right, withValues: true, ignored, stop));
    }

    private static HashSet<string> Names(string? list) =>
        list is { Length: > MaxIgnoreLength }
            ? throw Refusal.Of(
                HttpStatusCode.BadRequest,
                "BAD_REQUEST",
                "The request is not valid",
                $"'ignore' must have at most {MaxIgnoreLength} characters."
            )
            : new((list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries), StringComparer.Ordinal);
}
