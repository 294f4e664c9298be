namespace Coordination.Faults.Versions;

/// <summary>Node programs before 0.3 call no model through an SDK. This adds today's asker to one, and leaves the product's code as it was released.</summary>
internal static class ReleasedAsker
{
    private const string Registration = """
        Coordination.Faults.Node.Backends.Asker.Add(
            builder.Services,
            new Uri(Environment.GetEnvironmentVariable("FAULTS_PROVIDER")!),
            int.Parse(Environment.GetEnvironmentVariable("FAULTS_ASKER_SLOTS")!));
        """;

    public static Task<EarlierVersion> BuildAsync(string release, CancellationToken ct) =>
        EarlierVersion.BuildAsync(Releases.Commits[release], AppContext.BaseDirectory, ct, Adapt);

    private static void Adapt(string today, string released)
    {
        if (File.Exists(Path.Combine(released, "Backends", "Asker.cs")))
        {
            return;
        }

        foreach (var file in (string[])["Outside/Models.cs", "Backends/Asker.cs"])
        {
            File.Copy(Path.Combine(today, file), Path.Combine(released, Path.GetFileName(file)));
        }

        Insert("Program.cs", Registration, before: "builder.Services.AddWorkersSchema();");
        Insert(
            "Coordination.Faults.Node.csproj",
            """<PackageReference Include="Microsoft.Extensions.AI.OpenAI" />""",
            before: """<PackageReference Include="Microsoft.Extensions.Hosting" />"""
        );

        void Insert(string file, string text, string before)
        {
            var path = Path.Combine(released, file);
            File.WriteAllText(path, File.ReadAllText(path).Replace(before, $"{text}\n{before}", StringComparison.Ordinal));
        }
    }
}
