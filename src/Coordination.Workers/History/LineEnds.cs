namespace Coordination.Workers;

/// <summary>
/// A string literal has the line ends of its source file, so two builds of one program can differ in them. Releases up to 0.6 also put the system's line
/// end into the options of embeddings. A prompt or a question that is recorded with the other line end keeps its recorded hash. Pure.
/// </summary>
internal static class LineEnds
{
    public static readonly string[] All = ["\n", "\r\n"];

    public static string With(string end, string text) =>
        text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace("\n", end, StringComparison.Ordinal);
}
