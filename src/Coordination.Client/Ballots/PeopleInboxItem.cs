using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>A question or a ballot that awaits a person. Its text and its subject are untrusted: show them as data, never as markup.</summary>
public sealed class PeopleInboxItem
{
    internal PeopleInboxItem() { }

    /// <summary>The run that waits, which may be a child run; null for a ballot that belongs to no run.</summary>
    public Guid? RunId => Question?.RunId ?? Ballot!.RunId;

    /// <summary>What the person is asked.</summary>
    public string Text => Question?.Question ?? Ballot!.Question;

    /// <summary>The data that the person decides on; null if there is none. Show it with the text.</summary>
    public JsonElement? Subject { get; internal init; }

    /// <summary>The deadline for the answer.</summary>
    public DateTimeOffset? EndsAt => Question?.EndsAt ?? Ballot?.EndsAt;

    /// <summary>A ballot's options, each with the arguments that it would authorize. A question has none.</summary>
    public IReadOnlyList<BallotOption> Options { get; internal init; } = [];

    /// <summary>The people who have already answered a ballot that needs two.</summary>
    public IReadOnlyList<string> AnsweredBy { get; internal init; } = [];

    /// <summary>The question; null for a ballot.</summary>
    public OpenQuestion? Question { get; internal init; }

    /// <summary>The ballot; null for a question.</summary>
    public BallotInfo? Ballot { get; internal init; }

    /// <summary>The attempt that has asked the question, which tells it from a later one with the same id.</summary>
    internal int? Attempt { get; init; }

    internal bool IsAnsweredBy(string? person) => person is not null && AnsweredBy.Any(name => PersonName.IsSame(name, person));
}
