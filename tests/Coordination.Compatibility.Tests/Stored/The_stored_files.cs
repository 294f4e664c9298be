namespace Coordination.Compatibility.Tests.Stored;

[Trait("kind", "compatibility")]
public sealed class The_stored_files
{
    [Theory]
    [MemberData(nameof(Stored_work.Releases), MemberType = typeof(Stored_work))]
    public void Are_those_that_the_release_wrote(string release) =>
        new StoredFiles(release).Hashes.ShouldBe(new StoredFiles(release).Checksums, ignoreOrder: true);

    [Fact]
    public void Exist_for_every_release_that_has_checksums() =>
        StoredFiles.Releases.ShouldBe(StoredFiles.ReleasesWithChecksums, ignoreOrder: true);
}
