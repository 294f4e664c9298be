using Coordination.Compatibility.Tests.Stored;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>The chart's templates require values too, which its schema does not show. The files in <c>Released/chart</c> are never edited.</summary>
[Trait("kind", "compatibility"), Trait("tier", "ci")]
public sealed class A_values_file_of_a_release
{
    public static TheoryData<string> Files => [.. new DirectoryInfo(Released.PathOf("chart")).GetFiles().Select(file => file.Name)];

    [Theory, MemberData(nameof(Files))]
    public async Task Is_rendered_by_Helm(string file)
    {
        var values = Released.PathOf(Path.Combine("chart", file));

        var manifests = await ChildProcess.RunAsync([
            "helm",
            "template",
            "shop",
            What_the_chart_is_given.Chart,
            "--kube-version",
            "1.30.0",
            "--values",
            values,
        ]);

        manifests.ShouldContain("kind: Deployment");
    }
}
