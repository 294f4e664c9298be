namespace Coordination.Workers;

/// <summary>What <see cref="FactGate"/> has decided about one call. The history stores its text, which therefore must not change.</summary>
/// <param name="Outcome"><c>matched</c>, <c>made</c>, <c>asked</c> or <c>refused</c>.</param>
/// <param name="Reason">Why the call is stopped; null if it is not.</param>
internal sealed record FactVerdict(string Outcome, string? Reason = null)
{
    private const string RequestPrefix = "the guard of ";
    private const string Separator = ": ";
    private const string Asked = "asked";

    public static FactVerdict Matched { get; } = new("matched");

    /// <summary>No fact permits the call, but a build with another guard has made it.</summary>
    public static FactVerdict Made { get; } = new("made");

    /// <summary>Set if the call's amounts are summed. It is no part of the stored text.</summary>
    public GuardedAmounts? Amounts { get; init; }

    public bool Asks => Outcome == Asked;

    public static FactVerdict Stop(string reason, bool asks) => new(asks ? Asked : "refused", Text.Bounded(reason, 300));

    public static string NameOfRequest(string tool) => RequestPrefix + tool;

    public static bool IsStop(Request request) =>
        request.Kind == RequestKind.Value
        && request.Name.StartsWith(RequestPrefix, StringComparison.Ordinal)
        && Parse(request.Value!).Reason is not null;

    public static FactVerdict Parse(string recorded) =>
        recorded.Split(Separator, 2) is [var outcome, var reason] ? new(outcome, reason) : new(recorded);

    /// <summary>Returns the intent of a call that a fact permits, or that an operator has approved.</summary>
    public EffectIntent ApplyTo(EffectIntent intent) =>
        intent with
        {
            SuppliesFacts = intent.Tool.Trusts.Count > 0 && Outcome != Made.Outcome,
            Amounts = Amounts,
        };

    public override string ToString() => Reason is null ? Outcome : Outcome + Separator + Reason;
}
