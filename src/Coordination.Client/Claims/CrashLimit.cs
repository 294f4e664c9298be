namespace Coordination.Client;

/// <summary>The failure of an attempt that has lost too many workers. Released workers identify it only by its detail, so that text must not change.</summary>
internal static class CrashLimit
{
    private const string Text = "workers were lost while executing this attempt. The attempt may be crashing them.";

    public static string Detail(long crashes) => $"{crashes} {Text}";

    public static bool IsDetail(string? detail) => detail?.EndsWith(Text, StringComparison.Ordinal) is true;
}
