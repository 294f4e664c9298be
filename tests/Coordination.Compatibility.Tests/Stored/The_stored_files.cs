namespace Coordination.Compatibility.Tests.Stored;

[Trait("kind", "compatibility")]
public sealed class The_stored_files
{
    [Theory]
    [MemberData(nameof(Stored_work.Releases), MemberType = typeof(Stored_work))]
    public void Are_those_that_the_release_wrote(string release) =>
        new StoredFiles(release).Hashes.ShouldBe(StoredRelease.Named(release).Hashes, ignoreOrder: true);

    [Fact]
    public void Are_all_tested() => StoredFiles.Releases.ShouldBe(StoredRelease.All.Select(release => release.Name), ignoreOrder: true);
}
