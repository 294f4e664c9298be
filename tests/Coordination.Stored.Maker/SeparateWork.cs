namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A program that gets a database of its own.</summary>
/// <param name="Name">The beginning of its stored files' names.</param>
/// <param name="Sow">Takes the database, and the broker unless that is a file.</param>
internal sealed record SeparateWork(string Name, Func<string, Uri?, Task<StoredWork>> Sow)
{
    public static IEnumerable<SeparateWork> Of(string release, string checkout, string kind)
    {
        foreach (var language in RentalCases.Languages)
            yield return new(
                RentalCases.FilesOf(language, kind),
                (database, broker) => RentalSeeds.SowAsync(release, language, checkout, database, broker)
            );
        foreach (var sdk in SdkProgram.Sdks)
            yield return new(
                $"{sdk}-{kind}",
                (database, broker) => SdkSeeds.SowAsync(release, new SdkProgram(sdk, checkout), database, broker)
            );
    }
}
