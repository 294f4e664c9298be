namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A release whose data is in <c>Data/NAME</c>. Every folder there is tested.</summary>
/// <param name="Name">The beginning of its commit's id.</param>
internal sealed record StoredRelease(string Name)
{
    public static StoredRelease First { get; } = new("17a4cd5");

    public static StoredRelease Newest { get; } =
        StoredFiles.Releases.Select(Named).MaxBy(release => release.Files.Work("sqlite.json").StoppedAt)!;

    public bool IsMiddle => this != First && this != Newest;

    public StoredFiles Files => new(Name);

    /// <summary>Whether it has <see cref="StoredWork.Waits"/>, as all releases since 0.3 do.</summary>
    public bool HasWaits => Files.Work("sqlite.json").Waits.Count > 0;

    /// <summary>Whether it has <see cref="StoredWork.Bookings"/> and the work of the SDKs' programs, as all releases since 0.5 do.</summary>
    public bool HasSdks => Files.Work("sqlite.json").Bookings.Count > 0;

    /// <summary>Whether it has the work of <see cref="RentalCases"/>, as all releases since 0.6 do.</summary>
    public bool HasRentals => Files.Has($"{RentalCases.FilesOf(RentalCases.CSharp, "sqlite")}.json");

    public static StoredRelease Named(string name) => new(name);

    public static TheoryData<string> Where(Func<StoredRelease, bool> matches) =>
        [.. StoredFiles.Releases.Where(name => matches(Named(name))).Order(StringComparer.Ordinal)];
}
