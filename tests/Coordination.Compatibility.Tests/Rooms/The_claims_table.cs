namespace Coordination.Compatibility.Tests.Rooms;

public sealed class The_claims_table
{
    [Fact]
    public void Is_named_only_by_its_module_its_schema_and_the_rights_of_teams() =>
        Directory
            .EnumerateFiles(Source.Folder(), "*.cs", SearchOption.AllDirectories)
            .Where(file => File.ReadAllText(file).Contains("step_claim", StringComparison.Ordinal))
            .Select(file => Path.GetRelativePath(Source.Folder(), Path.GetDirectoryName(file)!).Replace('\\', '/'))
            .Distinct()
            .ShouldBe(["Coordination.Client/Claims", "Coordination.Client/Schema", "Coordination.Operations/Teams"], ignoreOrder: true);
}
