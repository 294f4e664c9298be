using System.Text.Json;

namespace Coordination.Workers;

// Trusted facts, which guarded arguments must match.
public abstract partial class AgentContext
{
    /// <summary>
    /// Declares a fact that the step's guarded calls may rely on (<see cref="EffectTool.Requires"/>). Pass only what neither a model nor a stranger
    /// could choose. A child run or a later turn does not get it.
    /// </summary>
    /// <param name="kind">Names the sort of fact, such as <c>order</c>: 1 to 100 characters. A step can have many of one kind.</param>
    /// <param name="value">Usually an object, whose property names become camelCase.</param>
    /// <exception cref="PermanentFailure">It is called inside an effect, which a replay skips.</exception>
    public void Trust(string kind, object value)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (FactRules.KindFault(kind) is { } fault)
        {
            throw new ArgumentException($"The fact cannot be trusted: {fault}.", nameof(kind));
        }

        if (Session.Scheduler.Current.Scope != Session.Scheduler.Root)
        {
            throw Suspension.Raise(
                new PermanentFailure(
                    $"A fact of the kind '{kind}' is trusted inside a call, whose function a replay skips. Return it, and declare that the tool trusts that part of its result."
                )
            );
        }

        Session.Facts.Add(Session.Scheduler.Root, kind, [StoredValue.Write(value, $"The fact '{kind}'", WarnOrRefuse)]);
    }

    /// <summary>A team can assert any identity, so only one without a team is a fact.</summary>
    private void TrustCaller(EffectSession session)
    {
        if (Caller is { Team: null })
        {
            var identity = JsonSerializer.SerializeToElement(new { subject = Caller.Subject, claims = Caller.Claims });
            session.Facts.Add(session.Scheduler.Root, FactRules.Caller, [identity]);
        }
    }
}
