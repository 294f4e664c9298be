using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// Holds a step whose framework's state has lost a member since the step began. The recorded changes of its tools name that member, so the step would
/// otherwise go on as if they had not been made.
/// </summary>
internal static class StateMembers
{
    /// <param name="session">The attempt's effects.</param>
    /// <param name="state">Names the state within the step.</param>
    /// <param name="members">The members that a new state has in this build.</param>
    public static void Require(EffectSession session, string state, IReadOnlyList<string> members)
    {
        var request = new Request(RequestKind.Value, $"the members of {Text.Bounded(state, 100)}");
        var recorded = JsonSerializer.Deserialize<string[]>(session.Policy.TakeValue(request, () => JsonSerializer.Serialize(members)))!;
        var lost = Text.Bounded(string.Join(", ", recorded.Except(members).Select(member => $"'{member}'")), 200);
        var (subject, settings) = ($"members-{Digest.Of($"{state} {lost}")}", session.Scheduler.Settings);
        if (lost.Length > 0 && !Nondeterminism.IsAnswered(settings.Answers, Nondeterminism.Continue, subject))
        {
            var difference = new Nondeterminism(
                subject,
                $"A deployment has renamed or removed {lost} in the agent's state since the step began.",
                (Nondeterminism.Continue, "the step goes on without what tools have stored there")
            );
            throw session.Suspension.Raise(difference.ToSignal(settings));
        }
    }
}
