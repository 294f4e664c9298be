using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Coordination.Persistence;

namespace Coordination.Compatibility.Tests.Surface;

[Trait("kind", "security")]
public sealed class The_shipped_assemblies
{
    [Fact]
    public void Have_no_branch_for_a_planted_bug()
    {
        var assemblies = Directory.GetFiles(AppContext.BaseDirectory, "Coordination.*.dll");

        assemblies.Select(Path.GetFileName).ShouldContain("Coordination.Workers.dll");
        assemblies.Where(ChecksForPlantedBugs).Select(Path.GetFileName).ShouldBeEmpty();
    }

    private static bool ChecksForPlantedBugs(string assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly));
        var metadata = file.GetMetadataReader();
        return metadata.MemberReferences.Any(member =>
            metadata.GetString(metadata.GetMemberReference(member).Name) == nameof(Failpoint.IsBroken)
        );
    }
}
