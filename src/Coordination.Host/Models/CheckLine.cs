namespace Coordination.Host.Models;

/// <summary>The result of one check. Its texts are printed, so they contain no secret.</summary>
internal sealed record CheckLine(string Name, string Status, string Detail, string? Remedy)
{
    public const string PassedStatus = "ok";
    public const string FailedStatus = "failed";
    public const string SkippedStatus = "skipped";

    public static CheckLine Passed(string name, string detail) => new(name, PassedStatus, detail, Remedy: null);

    public static CheckLine Failed(string name, string detail, string remedy) => new(name, FailedStatus, detail, remedy);

    public static CheckLine Skipped(string name, string detail, string? remedy = null) => new(name, SkippedStatus, detail, remedy);
}
