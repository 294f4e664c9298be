namespace Coordination.Faults.Versions;

/// <summary>Adds the agent of the lock suites to a release's node program, and leaves the product's code as it was released.</summary>
public static class ReleasedTeller
{
    private const string Anchor = "builder.Services.AddWorkersSchema();";
    private const string Registration =
        """if (settings.Roles.Contains("worker")) Coordination.Faults.Node.Locks.Teller.Add(builder.Services);""";

    public static Task<EarlierVersion> BuildAsync(string release, CancellationToken ct) =>
        EarlierVersion.BuildAsync(Releases.Commits[release], AppContext.BaseDirectory, ct, Adapt);

    private static void Adapt(string today, string released)
    {
        File.Copy(Path.Combine(today, "Locks", "Teller.cs"), Path.Combine(released, "Teller.cs"));
        var program = Path.Combine(released, "Program.cs");
        File.WriteAllText(program, File.ReadAllText(program).Replace(Anchor, $"{Registration}\n{Anchor}", StringComparison.Ordinal));
    }
}
