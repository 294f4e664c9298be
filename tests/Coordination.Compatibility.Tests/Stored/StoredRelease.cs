namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A release whose data is in <c>Data/NAME</c>. A later release is one more entry of <see cref="All"/>.</summary>
/// <param name="Name">The beginning of its commit's id.</param>
/// <param name="Hashes">SHA-256 of each of its files.</param>
internal sealed record StoredRelease(string Name, Dictionary<string, string> Hashes)
{
    /// <summary>Oldest first.</summary>
    public static readonly StoredRelease[] All =
    [
        new(
            "17a4cd5",
            new()
            {
                ["postgres.json"] = "f55dc7929d26fc809af19ac4ceede9a30bfe01a8ae7a6eef3e9df7a0f53808f2",
                ["postgres.sql.gz"] = "cbe2bb52840efcfe3231a3ee5dd649d31a0221116a4ca4f18eeafe1039264559",
                ["sqlite.db.gz"] = "972866d472c1ee91711a729ea7d8c790a13b6c25a16f1ca4a137f7ab78c3140a",
                ["sqlite.json"] = "38f9e74de326aee558c85ba1bc7737dae0d97a31597f3795067e38d16a692cb6",
            }
        ),
        new(
            "9a96c4de",
            new()
            {
                ["postgres.json"] = "5fff54484e14e5fcb5174289a8142492983ad731f756a713cf3966d6ca919867",
                ["postgres.sql.gz"] = "e1231ad67a9fddec81311d1040a8a653af56b63ba764f03b86ed7d4ba1c78b92",
                ["sqlite.db.gz"] = "bf975ea9a63a54dbabdfffe52054fe6df9569dfac56c0dc718fd4498bc45b809",
                ["sqlite.json"] = "356cddede3363bd618989c8aba7811c0f41e77a6391527de9bbd40d537565720",
            }
        )
        {
            NewMoments =
            [
                "agent_order.created_at",
                "agent_order.sent_at",
                "fleet_stop.ended_at",
                "fleet_stop.ends_at",
                "fleet_stop.set_at",
                "monitor_matter.ended_at",
                "monitor_matter.last_seen_at",
                "monitor_matter.seen_at",
                "monitor_notice.created_at",
                "monitor_notice.due_at",
                "monitor_notice.settled_at",
                "monitor_turn.until_at",
                "run.stood_until",
                "stored_body.stored_at",
                "team.changed_at",
            ],
            // Metrics are aligned to whole minutes and hours, and nothing waits for them.
            NewBound = ["monitor_figure.at", "monitor_figure_feed.changed_at", "monitor_figure_feed.since"],
        },
    ];

    public static StoredRelease First => All[0];

    /// <summary>The columns of <see cref="Clock.Moments"/> with those that were added up to this release.</summary>
    public IEnumerable<string> Moments => Clock.Moments.Concat(UpToThis.SelectMany(release => release.NewMoments));

    /// <summary>The same for <see cref="Clock.Bound"/>.</summary>
    public IEnumerable<string> Bound => Clock.Bound.Concat(UpToThis.SelectMany(release => release.NewBound));

    public StoredFiles Files => new(Name);

    private string[] NewMoments { get; init; } = [];

    private string[] NewBound { get; init; } = [];

    private IEnumerable<StoredRelease> UpToThis => All.Take(Array.IndexOf(All, this) + 1);

    public static StoredRelease Named(string name) => All.Single(release => release.Name == name);

    /// <summary>The names of a release and of all later ones.</summary>
    public static TheoryData<string> Since(string name) => [.. All.Select(release => release.Name).SkipWhile(other => other != name)];
}
